// The few threads on which users' callbacks run: completed futures, admin requests. Never the loop, never a
// worker's turn.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/node/environment.hpp"

namespace processhub::runtime {

class CallbackPool final : public CallbackRunner {
 public:
  /// `report` is told, on a pool thread, of a callback that threw.
  CallbackPool(std::size_t threads, std::function<void(std::string)> report);
  ~CallbackPool() override;  ///< stop()
  CallbackPool(const CallbackPool&) = delete;
  CallbackPool& operator=(const CallbackPool&) = delete;

  /// Any thread. After stop() the task is dropped, unrun.
  void post(std::function<void()> task) override;
  /// Runs what was posted, then ends the threads. Not from a pool thread.
  void stop();
  /// True on a thread of any CallbackPool.
  static bool on_pool_thread();
  bool on_own_thread() const;

 private:
  void work();
  void run(const std::function<void()>& task);

  const std::function<void(std::string)> report_;
  Mutex mutex_{};
  std::condition_variable more_{};
  std::deque<std::function<void()>> tasks_ PH_GUARDED_BY(mutex_){};
  bool stopping_ PH_GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_{};
};

}  // namespace processhub::runtime
