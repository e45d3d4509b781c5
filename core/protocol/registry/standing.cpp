#include "core/protocol/registry/standing.hpp"

namespace processhub::protocol {

std::uint64_t Standing::hash() const {
  std::uint64_t x = epoch_floor + 1;
  const auto add = [&x](std::uint64_t value) {
    x = (x ^ value) * 0x9E3779B97F4A7C15ULL;
    x ^= x >> 32;
  };
  for (const auto& e : entries) {
    add(e.node.hash() ^ e.epoch);
    add(e.serial);
    add(std::uint64_t{e.restarts} << 16 | static_cast<std::uint64_t>(e.role) << 8 |
        static_cast<std::uint64_t>(e.state));
  }
  for (const auto owner : owners) add(~owner.hash());
  return x * 0xD6E8FEB86659FD93ULL;
}

const Standing& StandingPool::Ref::nothing() {
  static const Standing none{};
  return none;
}

StandingPool::Ref StandingPool::share(Standing&& standing) {
  auto number = index_.find(standing);
  if (number == kNoNumber) {
    number = held_.take();
    auto& fresh = held_[number];
    fresh.hash = standing.hash();
    fresh.what = std::move(standing);
    fresh.pool = this;
    fresh.number = number;
    index_.insert(number);
  }
  return Ref(held_[number]);
}

void StandingPool::forget(const Held& held) {
  const auto number = held.number;
  index_.erase(number);
  held_.give_back(number);
}

}  // namespace processhub::protocol
