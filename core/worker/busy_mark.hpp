// BusyMark: records that a worker has recently used its whole share of a thread, so that the pool lets other
// workers go first. Only the worker's turn writes it; any thread reads it. Times are the hub's.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

#include "processhub/time.hpp"

namespace processhub::runtime {

/// A turn begins no further handler after this time.
inline constexpr std::chrono::milliseconds kLongTurn{1};

class BusyMark {
 public:
  /// The last turn was long or has used its whole batch, or an earlier long turn still counted then.
  bool is_set() const { return until_.load(std::memory_order_relaxed) != 0; }
  /// A long turn has ended recently, so the worker is busy even if its mailbox was empty in between. `now`
  /// may be a rough time.
  bool lasts_at(Time now) const { return is_set() && time_left(now) <= 2 * kLongestMs; }

  void note_turn(Time end, Duration took, bool has_used_batch) {
    const auto left = lasts_at(end) ? time_left(end) : 0;
    if (took > kLongTurn)
      set(ms_of(end) + std::max(left, ms_of(std::min<Duration>(kTimesAsLong * took, kLongest))));
    else if (left == 0 && has_used_batch)
      set(ms_of(end) - kLongestMs);
    else if (left == 0)
      until_.store(0, std::memory_order_relaxed);
  }

 private:
  static constexpr int kTimesAsLong = 16;  // as a long turn took, it counts
  static constexpr std::uint32_t kLongestMs = 1'000;
  static constexpr std::chrono::milliseconds kLongest{kLongestMs};

  static std::uint32_t ms_of(Duration time) {
    return static_cast<std::uint32_t>(time / std::chrono::milliseconds(1));
  }
  /// Very large if the time has passed.
  std::uint32_t time_left(Time now) const { return until_.load(std::memory_order_relaxed) - ms_of(now); }
  void set(std::uint32_t until) { until_.store(std::max(until, 1U), std::memory_order_relaxed); }

  std::atomic<std::uint32_t> until_{0};  ///< in ms, and it wraps: every worker has one
};

}  // namespace processhub::runtime
