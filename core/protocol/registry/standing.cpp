#include "core/protocol/registry/standing.hpp"

#include <tuple>

namespace processhub::protocol {

std::uint64_t Standing::hash() const { return local_hash(std::tie(entries, owners, epoch_floor)); }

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
