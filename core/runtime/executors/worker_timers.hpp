// WorkerTimers: the one timer thread of a ThreadExecutor. It keeps all due times, reports those that are due,
// and ticks. It runs no user code: what is due becomes a turn of its worker.
#pragma once

#include <chrono>
#include <compare>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <set>
#include <thread>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/worker/executor.hpp"

namespace processhub::runtime {

class WorkerTimers {
 public:
  using Clock = std::chrono::steady_clock;
  using Entry = WorkerTimer;

  WorkerTimers() = default;
  WorkerTimers(const WorkerTimers&) = delete;
  WorkerTimers& operator=(const WorkerTimers&) = delete;
  ~WorkerTimers() { stop(); }

  /// `due` gets each entry once when its time has come; `tick` is called now and then and says when it wants
  /// to be called again.
  void start(std::function<void(const Entry&)> due, std::function<Clock::duration(Clock::time_point)> tick);
  /// Returns when the thread has ended. The caller must not be the timer thread.
  void stop();

  void arm(const Entry& entry);
  void disarm(const Entry& entry);
  /// All timers with this id are due now. O(timers).
  void fire_all(std::uint64_t id);
  /// The earliest first. O(timers).
  std::vector<Entry> of_worker(std::uint64_t serial);

 private:
  void run();
  std::vector<Entry> take_due(Clock::time_point now);

  std::function<void(const Entry&)> due_{};
  std::function<Clock::duration(Clock::time_point)> tick_{};
  Mutex mutex_{};
  std::condition_variable changed_{};
  std::set<Entry> entries_ PH_GUARDED_BY(mutex_){};
  Clock::time_point waking_at_ PH_GUARDED_BY(mutex_){};
  bool stopping_ PH_GUARDED_BY(mutex_) = false;
  std::thread thread_{};
};

}  // namespace processhub::runtime
