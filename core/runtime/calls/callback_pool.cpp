#include "core/runtime/calls/callback_pool.hpp"

#include <exception>
#include <utility>

#include "core/base/thread_name.hpp"
#include "core/runtime/calls/let_go.hpp"

namespace processhub::runtime {

namespace {
thread_local const CallbackPool* pool_of_this_thread = nullptr;
}

CallbackPool::CallbackPool(std::size_t threads, std::function<void(std::string)> report)
    : report_(std::move(report)) {
  for (std::size_t i = 0; i < threads; ++i) threads_.emplace_back([this] { work(); });
}

CallbackPool::~CallbackPool() { stop(); }

void CallbackPool::post(std::function<void()> task) {
  {
    const LockGuard lock(mutex_);
    if (stopping_) return;
    tasks_.push_back(std::move(task));
  }
  more_.notify_one();
}

void CallbackPool::stop() {
  {
    const LockGuard lock(mutex_);
    stopping_ = true;
  }
  more_.notify_all();
  for (auto& thread : threads_) {
    if (thread.joinable()) thread.join();
  }
}

bool CallbackPool::on_pool_thread() { return pool_of_this_thread != nullptr; }
bool CallbackPool::on_own_thread() const { return pool_of_this_thread == this; }

void CallbackPool::work() {
  name_this_thread("ph-callbacks");
  watch_for_exit();
  pool_of_this_thread = this;
  UniqueLock lock(mutex_);
  for (;;) {
    more_.wait(lock, [&]() PH_REQUIRES(mutex_) { return stopping_ || !tasks_.empty(); });
    if (tasks_.empty()) return;
    auto task = std::move(tasks_.front());
    tasks_.pop_front();
    lock.unlock();
    run(task);
    task = nullptr;  // what it captured may have destructors of the user's
    lock.lock();
  }
}

void CallbackPool::run(const std::function<void()>& task) {
  try {
    task();
  } catch (const std::exception& e) {
    report_(std::string("a callback threw: ") + e.what());
  } catch (...) {
    report_("a callback threw something that is not a std::exception");
  }
}

}  // namespace processhub::runtime
