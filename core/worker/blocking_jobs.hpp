// BlockingJobs: the blocking functions of a node's workers that run or wait, for their limit and for
// `doctor`. Any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/mutex.hpp"
#include "core/protocol/report.hpp"
#include "core/worker/step_queue.hpp"

namespace processhub::runtime {

class BlockingJobs {
  struct Holder {
    std::string_view child;
    Time since;
  };

 public:
  /// Lists a function for as long as it has a thread. `child` must outlive it.
  class Running {
   public:
    Running(BlockingJobs& jobs, std::string_view child, Time now) : jobs_(jobs) {
      const LockGuard lock(jobs_.mutex_);
      place_ = jobs_.holders_.insert(jobs_.holders_.end(), {child, now});
    }
    ~Running() {
      const LockGuard lock(jobs_.mutex_);
      jobs_.holders_.erase(place_);
    }
    Running(const Running&) = delete;
    Running& operator=(const Running&) = delete;

   private:
    BlockingJobs& jobs_;
    std::list<Holder>::iterator place_{};
  };

  BlockingJobs(WorkerExecutor& executor, std::uint32_t threads)
      : steps(executor, threads), threads_(threads) {}

  /// Set if functions or steps wait, and no thread has become free for them for three seconds.
  std::optional<protocol::Concern> concern(Time now) const {
    using std::chrono::seconds;
    const bool steps_wait = now - steps.stalled_since().value_or(now) >= seconds(3);
    const auto submitted = in_pool + steps.running();
    const LockGuard lock(mutex_);
    if (holders_.empty()) return std::nullopt;
    const bool is_full = holders_.size() >= threads_ && submitted > holders_.size() &&
                         now - holders_.back().since >= seconds(3);
    if (!is_full && !steps_wait) return std::nullopt;
    const auto& oldest = holders_.front();
    return protocol::Concern{
        "blocking_threads", true,
        (is_full ? "blocking functions or steps of workflows wait because all " + std::to_string(threads_)
                 : "steps of workflows wait because their " + std::to_string(steps.threads())) +
            " threads are in use; '" + std::string(oldest.child) + "' has held one for " +
            std::to_string((now - oldest.since) / seconds(1)) + " s",
        "give the I/O of these functions a timeout, or raise blocking_threads"};
  }

  StepQueue steps;
  std::atomic<std::uint64_t> in_pool{0};
  std::atomic<std::uint64_t> held{0};  ///< until a save

 private:
  const std::uint32_t threads_;
  mutable Mutex mutex_{};
  std::list<Holder> holders_ PH_GUARDED_BY(mutex_){};  ///< the oldest first
};

}  // namespace processhub::runtime
