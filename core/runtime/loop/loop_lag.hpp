// LoopLag: how long the loop works between two looks at the network, and how long commands wait for it. Loop
// thread only.
#pragma once

#include <algorithm>

#include "core/base/clock.hpp"
#include "core/protocol/meters.hpp"
#include "core/runtime/views/cluster_view.hpp"
#include "processhub/status.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

class LoopLag {
 public:
  /// The loop waits for something to do.
  void wait() { busy_since_ = kNever; }
  bool waits() const { return busy_since_ == kNever; }
  /// The wait has ended; only the first time counts.
  void wake_up(Time now) { busy_since_ = std::min(busy_since_, now); }
  /// A command waited so long in the queue.
  void note_queue_wait(Duration wait) { queue_wait_max_ = std::max(queue_wait_max_, wait); }

  void end_turn() {
    const auto lag = boot_now() - busy_since_;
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
