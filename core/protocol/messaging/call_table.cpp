#include "core/protocol/messaging/call_table.hpp"

#include <algorithm>

namespace processhub::protocol {

/// It grows when three quarters of a round were in use, so it has at most three times the slots of the most
/// calls that were open at once, and a search passes four slots on average.
void CallTable::Shard::find_free_slot() {
  for (;; ++cursor_, ++skipped_) {
    if (const auto slots = size(); cursor_ == slots && skipped_ < slots / 4 * 3) {
      cursor_ = skipped_ = 0;
    } else if (cursor_ == slots) {
      PH_CHECK(slots < 1U << CallToken::kIndexBits);
      const auto more = std::max(slots, kFirstChunk);
      chunks_.at(std::bit_width(slots / kFirstChunk)) = std::vector<Slot>(more);
      size_.store(slots + more, std::memory_order_release);
    }
    if (at(cursor_).state.load(std::memory_order_acquire) == kFree) return;
  }
}

void CallTable::Shard::rewind() {
  constexpr std::uint32_t kKept = 1U << 14U;
  cursor_ = skipped_ = 0;
  if (size() <= kKept) return;
  size_.store(kKept, std::memory_order_release);
  for (std::size_t chunk = std::bit_width(kKept / kFirstChunk); chunk < chunks_.size(); ++chunk)
    chunks_.at(chunk) = std::vector<Slot>();
}

std::vector<CallToken> CallTable::take_shared_until(Time until) {
  // Reset first: a call that is opened meanwhile is either seen below, or lowers the new value itself.
  earliest_.store(kNever);
  std::vector<CallToken> due;
  Time next = kNever;
  for (std::uint32_t number = 1; number < kShards; ++number) {
    auto& shard = shards_.at(number);
    const LockGuard lock(shard.lock);
    for (std::uint32_t index = 0; index < shard.size(); ++index) {
      const auto& slot = shard.at(index);
      const auto state = slot.state.load(std::memory_order_acquire);
      if (state < kShared) continue;
      if (slot.call.deadline <= until)
        due.emplace_back(state - kShared);
      else
        next = std::min(next, slot.call.deadline);
    }
  }
  lower_earliest(next);
  return due;
}

std::size_t CallTable::capacity() const {
  std::size_t slots = 0;
  for (const auto& shard : shards_) slots += shard.size();
  return slots;
}

}  // namespace processhub::protocol
