// TurnTasks: what other threads have for a worker's next turn, or do in its place while it rests. Any thread.
#pragma once

#include <atomic>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/mutex.hpp"

namespace processhub::runtime {

class TurnTasks {
 public:
  using Task = std::function<void()>;
  /// `wake` gives the worker a turn.
  explicit TurnTasks(Task wake) : wake_(std::move(wake)) {}

  void post(Task task) {
    {
      const LockGuard lock(mutex_);
      queue(std::move(task));
    }
    wake_();
  }
  /// The same, but if the worker rests it runs here and now, and the next turn waits for it.
  template <class F>
  void run_or_post(F task) {
    {
      const LockGuard lock(mutex_);
      if (resting_) return task();
      queue(std::move(task));
    }
    wake_();
  }
  /// The last thing in a turn. It lasts until resume(), or until something is posted. False: something was.
  bool rest() {
    const LockGuard lock(mutex_);
    return resting_ = tasks_.empty();
  }
  void resume() {
    const LockGuard lock(mutex_);
    resting_ = false;
  }
  bool any() const { return any_.load(std::memory_order_acquire); }
  /// In a turn.
  void run() {
    if (!any()) return;
    {
      const LockGuard lock(mutex_);
      present_.swap(tasks_);
      any_.store(false, std::memory_order_release);
    }
    for (const auto& task : present_) task();
    present_.clear();
  }

 private:
  void queue(Task task) PH_REQUIRES(mutex_) {
    tasks_.push_back(std::move(task));
    resting_ = false;
    any_.store(true, std::memory_order_release);
  }

  const Task wake_;
  Mutex mutex_{};
  std::vector<Task> tasks_ PH_GUARDED_BY(mutex_){};
  std::vector<Task> present_{};  ///< in a turn; keeps its room
  std::atomic<bool> any_{false};
  bool resting_ PH_GUARDED_BY(mutex_) = false;
};

}  // namespace processhub::runtime
