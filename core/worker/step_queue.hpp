// StepQueue: the work of workflows that waits for the blocking pool. Steps get only a share of its threads,
// and workflows take turns. It has no thread of its own. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <unordered_map>

#include "core/base/mutex.hpp"
#include "core/worker/executor.hpp"

namespace processhub::runtime {

class StepQueue {
 public:
  struct Step {
    /// Is called once, also if the step is withdrawn; `began` tells it which.
    std::function<void()> job{};
    std::shared_ptr<std::atomic<Time>> began{};  ///< kNever until it has a thread
  };

  StepQueue(WorkerExecutor& executor, std::uint32_t pool_threads);

  /// A quarter of the pool is left to other workers.
  std::uint32_t threads() const { return threads_; }
  void submit(std::uint64_t worker, Step step);
  /// Ends the steps of this worker that wait, or only the one with this `began`.
  void withdraw(std::uint64_t worker, const std::atomic<Time>* only = nullptr);
  /// Drops all that wait, now and later.
  void close();
  /// For a step that may end the process, so that only one is blamed. Null: another one has it.
  std::shared_ptr<void> try_run_alone();

  std::uint32_t running() const;
  /// Steps wait, and none has begun since then.
  std::optional<Time> stalled_since() const;

 private:
  struct Lane {
    std::uint64_t worker = 0;
    std::deque<Step> steps{};
  };

  std::shared_ptr<Step> take_next();
  void run(Step& step);
  void dispatch();

  WorkerExecutor& executor_;
  const std::uint32_t threads_;
  mutable Mutex mutex_{};
  std::list<Lane> lanes_ PH_GUARDED_BY(mutex_){};  ///< none is empty; the first has the next turn
  std::unordered_map<std::uint64_t, std::list<Lane>::iterator> by_worker_ PH_GUARDED_BY(mutex_){};
  std::uint32_t running_ PH_GUARDED_BY(mutex_) = 0;
  Time last_begin_ PH_GUARDED_BY(mutex_){};
  std::weak_ptr<void> alone_ PH_GUARDED_BY(mutex_){};
  bool is_closed_ PH_GUARDED_BY(mutex_) = false;
};

}  // namespace processhub::runtime
