// BlockingPool: the threads for ctx().blocking. They are started as they are needed, and stay until close().
// The queue has no limit here: CellLink refuses work beyond blocking_queue. Any thread.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/base/thread_roster.hpp"

namespace processhub::runtime {

class BlockingPool {
 public:
  explicit BlockingPool(std::uint32_t most_threads) : most_threads_(most_threads) {}

  /// A thread keeps `owner` alive, which must own this pool. False: the pool is closed, or the system has no
  /// thread for it.
  bool post(std::function<void()> work, const std::shared_ptr<const void>& owner);
  /// Destroys the work that waits. Threads that have not returned by `deadline` are left behind.
  void close(std::chrono::steady_clock::time_point deadline);

 private:
  void work();

  const std::uint32_t most_threads_;
  ThreadRoster roster_{};
  Mutex mutex_{};
  std::condition_variable more_{};
  std::deque<std::function<void()>> waiting_ PH_GUARDED_BY(mutex_){};
  std::vector<ThreadRoster::Id> threads_ PH_GUARDED_BY(mutex_){};
  std::size_t busy_ PH_GUARDED_BY(mutex_) = 0;
  bool closed_ PH_GUARDED_BY(mutex_) = false;
};

}  // namespace processhub::runtime
