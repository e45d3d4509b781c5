// TokenTable: what belongs to open requests, by their tokens. Tokens count up and most requests end soon, so
// a token names its slot in a ring: no hash, and neighbours in time are neighbours in memory. A request that
// is still open when its slot is needed moves to a map.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"

namespace processhub::protocol {

template <class T>
class TokenTable {
 public:
  /// The token must not be here. Whatever was found before may have moved.
  void add(std::uint64_t token, T&& value) {
    if (++size_ > ring_.size() / 2) grow();
    auto& slot = slot_of(token);
    if (slot.value) slow_.emplace(slot.token, std::move(*slot.value));
    slot.token = token;
    slot.value.emplace(std::move(value));
  }
  /// Null: it is not here.
  T* find(std::uint64_t token) {
    if (auto& slot = slot_of(token); slot.holds(token)) return &*slot.value;
    const auto found = slow_.find(token);
    return found == slow_.end() ? nullptr : &found->second;
  }
  /// It must be here.
  void erase(std::uint64_t token) {
    if (auto& slot = slot_of(token); slot.holds(token))
      slot.value.reset();
    else
      slow_.erase(token);
    if (--size_ == 0 && ring_.size() > kKept) *this = {};
  }
  std::size_t size() const { return size_; }
  template <class Fits>
  bool any_of(Fits fits) const {
    return std::ranges::any_of(ring_, [&](const Slot& slot) { return slot.value && fits(*slot.value); }) ||
           std::any_of(slow_.begin(), slow_.end(), [&](const auto& entry) { return fits(entry.second); });
  }
  /// In an order that differs between runs.
  std::vector<std::uint64_t> tokens() const {
    std::vector<std::uint64_t> out;
    for (const auto& slot : ring_)
      if (slot.value) out.push_back(slot.token);
    for (const auto& [token, value] : slow_) out.push_back(token);
    return out;
  }

 private:
  static constexpr std::size_t kKept = 1U << 14;  ///< slots; a burst does not keep its memory
  struct Slot {
    std::uint64_t token = 0;
    std::optional<T> value{};
    bool holds(std::uint64_t one) const { return token == one && value; }
  };

  Slot& slot_of(std::uint64_t token) { return ring_[token & (ring_.size() - 1)]; }
  /// Tokens of different slots have different ones afterwards.
  void grow() {
    for (auto& slot : std::exchange(ring_, std::vector<Slot>(2 * ring_.size())))
      if (slot.value) slot_of(slot.token) = std::move(slot);
  }

  std::vector<Slot> ring_ = std::vector<Slot>(2);
  HashMap<std::uint64_t, T> slow_{};
  std::size_t size_ = 0;
};

}  // namespace processhub::protocol
