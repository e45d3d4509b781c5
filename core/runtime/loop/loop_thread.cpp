#include "core/runtime/loop/loop_thread.hpp"

#include <future>
#include <system_error>
#include <utility>

#include "core/base/thread_name.hpp"
#include "core/worker/worker_thread.hpp"

namespace processhub::runtime {

void LoopThread::start() {
  const LockGuard lock(mutex_);
  auto tenure = std::make_shared<LoopTenure>();
  thread_ = std::thread([this, tenure] { run(*tenure, nullptr); });
  tenure_ = std::move(tenure);
}

void LoopThread::run(LoopTenure& tenure, std::shared_ptr<LoopTenure> interrupted) {
  name_this_thread("ph-loop");
  LoopTenure::current = &tenure;
  try {
    body_(std::move(interrupted));
    const LockGuard lock(mutex_);
    tenure_ = nullptr;
    ended_.notify_all();
  } catch (const LoopTenure::Revoked&) {  // this object may be gone
  }
  LoopTenure::current = nullptr;
}

void LoopThread::join() {
  UniqueLock lock(mutex_);
  ended_.wait(lock, [this]() PH_REQUIRES(mutex_) { return !tenure_; });
  if (thread_.joinable()) thread_.join();
}

bool LoopThread::replace_if_held(Clock::time_point now) try {
  const LockGuard lock(mutex_);
  const auto call = tenure_ ? tenure_->call() : LoopTenure::kNone;
  if (std::exchange(seen_, call) != call) seen_since_ = now;
  if (call == LoopTenure::kNone || now - seen_since_ < kHeldTooLong) return false;
  std::erase_if(replaced_, [](const auto& tenure) { return tenure.expired(); });
  if (replaced_.size() >= kMostReplacedThreads) return false;

  // The new thread comes first: a revoked loop without a successor would never run again.
  auto next = std::make_shared<LoopTenure>();
  std::promise<std::shared_ptr<LoopTenure>> interrupted;
  std::thread successor([this, next, given = interrupted.get_future()]() mutable {
    if (auto previous = given.get()) run(*next, std::move(previous));
  });
  if (!tenure_->revoke(call)) {
    interrupted.set_value(nullptr);
    successor.join();
    return false;
  }
  replaced_.push_back(tenure_);
  interrupted.set_value(std::exchange(tenure_, std::move(next)));
  std::exchange(thread_, std::move(successor)).detach();
  seen_ = LoopTenure::kNone;
  return true;
} catch (const std::system_error&) {
  return false;  // the system has no thread now
}

}  // namespace processhub::runtime
