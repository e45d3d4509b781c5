// ProxyThreads: the PriorityProxy of a node. Callers add jobs to a lock-free inbox, and a dispatcher gives
// each job a thread, so a job that blocks delays no other. Handles of workers may keep this object after
// close().
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <thread>

#include "core/base/home_process.hpp"
#include "core/base/lock_free_inbox.hpp"
#include "core/runtime/executors/blocking_pool.hpp"
#include "core/runtime/loop/thread_priority.hpp"
#include "core/worker/priority_proxy.hpp"

namespace processhub::runtime {

class ProxyThreads final : public PriorityProxy {
 public:
  /// The threads inherit the priority of the caller. `patience`: how long close() waits for running jobs.
  explicit ProxyThreads(std::chrono::milliseconds patience) : patience_(patience) {}
  ~ProxyThreads() override { close(); }
  ProxyThreads(const ProxyThreads&) = delete;
  ProxyThreads& operator=(const ProxyThreads&) = delete;

  // -- any thread
  bool caller_has_low_priority() const {
    return thread_niceness() > loop_niceness_.load(std::memory_order_relaxed);
  }
  bool is_needed() const override;
  void run(const std::function<void()>& work) override;

  /// Loop thread, regularly: the priority of a whole process can change.
  void note_loop_priority() {
    if (const auto own = thread_niceness(); own != loop_niceness_.load()) loop_niceness_.store(own);
  }
  /// Ends the threads. From then on, callers run their work themselves. One thread.
  void close();

 private:
  void dispatch();
  void wake_dispatcher();

  const HomeProcess home_{};
  const std::chrono::milliseconds patience_;
  /// Apart from the reference count, because each message reads it.
  alignas(64) std::atomic<int> loop_niceness_{read_thread_niceness()};
  alignas(64) std::atomic<std::uint32_t> wakeups_{0};
  std::atomic<bool> is_closed_{false};
  LockFreeInbox<std::function<void()>> jobs_{};
  /// Each job has a waiting caller, which bounds the number of threads.
  const std::shared_ptr<BlockingPool> pool_ =
      std::make_shared<BlockingPool>(std::numeric_limits<std::uint32_t>::max());
  std::thread dispatcher_{[this] { dispatch(); }};
};

}  // namespace processhub::runtime
