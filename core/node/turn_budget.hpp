// How much work one turn of the loop takes on, and the measurement of its lag. Loop thread.
#pragma once

#include <algorithm>
#include <cstddef>

#include "core/protocol/meters.hpp"
#include "core/protocol/published.hpp"
#include "processhub/status.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

/// How many frames the loop takes from the network in one poll. It polls again when they are
/// handled, and one frame may carry a call or hundreds of children: so it takes about what a turn has
/// managed. Loop thread only.
class FrameBudget {
 public:
  static constexpr int kMost = 64;

  int size() const { return size_; }
  /// A turn has handled so many, and had time left or not. It grows slowly: heavy frames follow light ones.
  void note(int handled, bool time_left) {
    size_ = time_left ? std::clamp(handled + 1, kFew, kMost) : std::clamp(handled, 1, kMost);
  }

 private:
  static constexpr int kFew = 2;  ///< after a quiet time nothing is known of what comes
  int size_ = kFew;
};

/// How many children each part of the core looks at in one turn, so that turns stay short. Loop
/// thread only.
class TurnSlice {
 public:
  std::size_t size() const { return size_; }
  void begin_turn(Time now) { began_ = now; }
  /// The same work takes longer when others use the processor, too.
  void end_turn(Time now) {
    const auto took = now - began_;
    if (took > kLongTurn) size_ = std::max(size_ / 2, kSmallest);
    if (took < kShortTurn) size_ = std::min(size_ * 2, protocol::kSlice);
  }

 private:
  static constexpr Duration kShortTurn = std::chrono::milliseconds(2);
  static constexpr Duration kLongTurn = std::chrono::milliseconds(4);
  static constexpr std::size_t kSmallest = 125;

  std::size_t size_ = protocol::kSlice;
  Time began_{};
};

/// What is measured in the loop.
struct LoopMeters {
  protocol::Meters core{};
  protocol::Histogram lag{};  ///< stretches without returning to the poll
};

/// How long the loop works between two polls of the network, and how long commands wait for it. Loop
/// thread only.
class LoopLag {
 public:
  /// The loop waits for something to do.
  void wait() { busy_since_ = kNever; }
  bool waits() const { return busy_since_ == kNever; }
  /// The wait has ended; only the first time counts.
  void wake_up(Time now) { busy_since_ = std::min(busy_since_, now); }
  /// A command waited so long in the queue.
  void note_queue_wait(Duration wait) { queue_wait_max_ = std::max(queue_wait_max_, wait); }

  void end_turn(Time now) {
    const auto lag = now - busy_since_;
    max_ = std::max(max_, lag);
    average_ += (static_cast<double>(lag.count()) - average_) / 64;
    meters_.lag.note(lag);
  }
  void add_to(HubStats& stats) const {
    stats.loop_lag_max = max_;
    stats.loop_lag_avg = Duration(static_cast<Duration::rep>(average_));
    stats.queue_wait_max = std::max(stats.queue_wait_max, queue_wait_max_);
  }
  /// With those of the core.
  const LoopMeters& meters(const protocol::Meters& core) {
    meters_.core = core;
    return meters_;
  }

 private:
  Time busy_since_ = kNever;  // when this turn had something to do
  Duration max_{};
  Duration queue_wait_max_{};
  double average_ = 0;  // µs
  LoopMeters meters_{};
};

}  // namespace processhub::runtime
