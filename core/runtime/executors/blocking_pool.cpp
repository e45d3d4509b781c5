#include "core/runtime/executors/blocking_pool.hpp"

#include <system_error>
#include <utility>

#include "core/base/thread_name.hpp"

namespace processhub::runtime {

bool BlockingPool::post(std::function<void()> work, const std::shared_ptr<const void>& owner) {
  UniqueLock lock(mutex_);
  if (closed_) return false;
  if (busy_ + waiting_.size() >= threads_.size() && threads_.size() < most_threads_) {
    try {
      threads_.push_back(roster_.spawn([this, owner](ThreadRoster::Id) { this->work(); }));
    } catch (const std::system_error&) {
      if (threads_.empty()) return false;  // else the others take it in time
    }
  }
  waiting_.push_back(std::exchange(work, nullptr));
  lock.unlock();  // otherwise the woken thread blocks again, on the mutex
  more_.notify_one();
  return true;
}

void BlockingPool::work() {
  name_this_thread("ph-blocking");
  UniqueLock lock(mutex_);
  for (;;) {
    more_.wait(lock, [this]() PH_REQUIRES(mutex_) { return closed_ || !waiting_.empty(); });
    if (closed_) return;
    auto next = std::exchange(waiting_.front(), nullptr);
    waiting_.pop_front();
    ++busy_;
    lock.unlock();
    std::exchange(next, nullptr)();  // also destroyed without the lock, because that may post
    lock.lock();
    --busy_;
  }
}

void BlockingPool::close(std::chrono::steady_clock::time_point deadline) {
  UniqueLock lock(mutex_);
  closed_ = true;
  auto unstarted = std::exchange(waiting_, {});
  const auto threads = threads_;
  more_.notify_all();
  lock.unlock();
  unstarted.clear();
  if (roster_.join_until(deadline)) return;
  for (const auto thread : threads) roster_.abandon(thread);
  roster_.reap();
}

}  // namespace processhub::runtime
