// StuckWatch: finds the handlers of one engine that have not returned for a long time, by comparing samples
// of the threads. A worker that only waits for another worker's inline handler is not one of them. The timer
// thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "core/worker/worker_thread.hpp"

namespace processhub::runtime {

class StuckWatch {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kStuckAfter{1};

  struct Handler {
    std::uint64_t serial = 0;
    Clock::duration took{};  ///< so far, or in all
    bool is_inline = false;
  };
  struct Findings {
    std::vector<Handler> stuck{};
    std::vector<Handler> newly_stuck{};
    std::vector<Handler> returned{};
    std::size_t replaced_threads = 0;  ///< that have lost their run queue and are still in their handler
  };

  explicit StuckWatch(const WorkerEngine* engine) : engine_(engine) {}
  Findings sample(std::span<const std::shared_ptr<const WorkerThread>> threads, Clock::time_point now);

 private:
  struct Seen {
    WorkerThread::Call call{};
    Clock::time_point since{};
    bool is_inline = false;
    bool stuck = false;
  };
  using Calls = std::map<const WorkerThread::Slot*, Seen>;
  Seen* follow(const WorkerThread::Slot& slot, Calls& before, Clock::time_point now);

  const WorkerEngine* engine_;
  Calls calls_{};
};

}  // namespace processhub::runtime
