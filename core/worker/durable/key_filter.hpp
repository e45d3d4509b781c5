// KeyFilter: the hashes of all idempotency keys of one receiver, so that a new key needs no read. Only the
// holder of the claim writes keys, so the set stays complete once it is loaded. Turns of the worker only.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <vector>

#include "core/store/store.hpp"

namespace processhub::runtime {

class KeyFilter {
 public:
  static constexpr std::size_t kMostKeys = 4'096;

  /// False: only the store knows.
  bool lacks(const KeyName& key) const {
    return state_ == State::complete && !std::ranges::binary_search(hashes_, hash_of(key));
  }
  /// Also before the load, whose read may overtake the save of this key.
  void add(const KeyName& key) {
    if (state_ == State::too_many) return;
    const auto hash = hash_of(key);
    hashes_.insert(std::ranges::lower_bound(hashes_, hash), hash);
    check_size();
  }

  /// For ReadKeys::lists_below. The reads 2, 8, 32 and 128 each ask for a list that costs about as much as
  /// the reads so far, so a short activation pays for no long list.
  std::uint32_t limit_for_next_read() {
    constexpr std::uint32_t kKeysForEachRead = 32;
    const auto limit = kKeysForEachRead * ++reads_;
    const bool is_due = std::has_single_bit(reads_) && std::countr_zero(reads_) % 2 == 1;
    return state_ == State::partial && is_due && limit <= kMostKeys ? static_cast<std::uint32_t>(limit) : 0;
  }
  void load(const std::vector<std::uint32_t>& stored) {
    if (state_ != State::partial) return;
    state_ = State::complete;
    hashes_.insert(hashes_.end(), stored.begin(), stored.end());
    std::ranges::sort(hashes_);
    hashes_.erase(std::unique(hashes_.begin(), hashes_.end()), hashes_.end());
    check_size();
  }

 private:
  enum class State : std::uint8_t { partial, complete, too_many };

  static std::uint32_t hash_of(const KeyName& key) { return store::hash_of_key(key.caller, key.key); }
  void check_size() {
    if (hashes_.size() < kMostKeys) return;
    state_ = State::too_many;
    hashes_ = std::vector<std::uint32_t>();
  }

  std::vector<std::uint32_t> hashes_{};  ///< sorted
  std::uint64_t reads_ = 0;
  State state_ = State::partial;
};

}  // namespace processhub::runtime
