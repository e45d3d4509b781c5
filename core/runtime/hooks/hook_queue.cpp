#include "core/runtime/hooks/hook_queue.hpp"

#include <algorithm>

#include "core/base/clock.hpp"

namespace processhub::runtime {

namespace {

constexpr std::size_t kMaxQueued = 100'000;
constexpr std::size_t kMaxQueuedBytes = 64 << 20;  // which the last one may exceed

}  // namespace

std::size_t HookQueue::body_of(const Item& item) {
  if (const auto* event = std::get_if<UserEvent>(&item)) return event->body.size();
  const auto* published = std::get_if<Published>(&item);
  return published != nullptr ? published->message->body.size() : 0;
}

bool HookQueue::is_shutdown(const Item& item) {
  const auto* event = std::get_if<HookEvent>(&item);
  return event != nullptr && std::holds_alternative<hook::HubShutdown>(*event);
}

bool HookQueue::push(Item item) {
  {
    const LockGuard lock(mutex_);
    if (stopping_) return true;
    if (items_.size() >= kMaxQueued || bytes_ >= kMaxQueuedBytes) {
      if (dropped_++ == 0)
        report_("hook events are dropped: 100,000, or 64 MiB of them, wait for slow handlers");
      return false;
    }
    bytes_ += body_of(item);
    shutdowns_ += is_shutdown(item) ? 1 : 0;
    items_.push_back(std::move(item));
  }
  more_.notify_one();
  return true;
}

void HookQueue::work(const std::function<void(const Item&)>& run) {
  UniqueLock lock(mutex_);
  for (;;) {
    more_.wait(lock, [&]() PH_REQUIRES(mutex_) { return stopping_ || !items_.empty(); });
    if (items_.empty()) return;
    const auto item = std::move(items_.front());
    items_.pop_front();
    bytes_ -= body_of(item);
    lock.unlock();
    run(item);
    lock.lock();
    if (is_shutdown(item) && --shutdowns_ == 0) shut_down_.notify_all();
  }
}

void HookQueue::stop() {
  {
    const LockGuard lock(mutex_);
    stopping_ = true;
  }
  more_.notify_all();
}

void HookQueue::await_shutdown(Time until) {
  UniqueLock lock(mutex_);
  const auto left = std::max(until - boot_now(), Duration(0));
  if (!shut_down_.wait_for(lock, left, [this]() PH_REQUIRES(mutex_) { return shutdowns_ == 0; }))
    report_("the handlers of hub_shutdown were not done within drain_timeout");
}

}  // namespace processhub::runtime
