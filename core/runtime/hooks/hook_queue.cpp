#include "core/runtime/hooks/hook_queue.hpp"

#include <algorithm>

#include "core/base/clock.hpp"
#include "core/protocol/hub/event_budget.hpp"

namespace processhub::runtime {

bool HookQueue::has_room(QueueKey queue) const {
  const auto load = queues_.load(queue);
  return load.items < kMostItems && load.bytes < kMostBytes;
}

void HookQueue::push(QueueKey queue, Item&& item, std::size_t bytes) {
  const bool was_empty = queues_.empty();
  queues_.push(queue, std::move(item), bytes);
  if (was_empty) more_.notify_one();
}

// -- hooks and events

bool HookQueue::push_hook(Item item) {
  const auto* event = std::get_if<HookEvent>(&item);
  const bool is_shutdown = event != nullptr && std::holds_alternative<hook::HubShutdown>(*event);
  const LockGuard lock(mutex_);
  if (!has_room(kHooks) && !is_shutdown) return false;
  push(kHooks, std::move(item), 0);
  return true;
}

void HookQueue::push_event(UserEvent event) {
  const auto bytes = protocol::EventBudget::size_of(event.name, event.body);
  const LockGuard lock(mutex_);
  push(kEvents, std::move(event), bytes);
}

std::size_t HookQueue::event_room() const {
  const LockGuard lock(mutex_);
  return kEventWindow - std::min(kEventWindow, queues_.load(kEvents).bytes);
}

// -- topics

SubscriptionId HookQueue::subscribe(TopicSubscriber subscriber) {
  const LockGuard lock(mutex_);
  return topics_.add(std::move(subscriber));
}

/// The handlers are destroyed without the lock, because their captures may use the hub.
void HookQueue::unsubscribe(SubscriptionId id) {
  UniqueLock lock(mutex_);
  const auto queue = topics_.queue_of(id);
  if (!queue) return;
  const auto removed = topics_.remove(id);
  if (removed->is_gateway) return lock.unlock();
  const auto waiting = queues_.erase(*queue);
  lock.unlock();
  handled_.notify_all();
}

TopicHandlers::SubscriberPtr HookQueue::subscriber(SubscriptionId id) const {
  const LockGuard lock(mutex_);
  return topics_.find(id);
}

std::vector<std::pair<SubscriptionId, std::string>> HookQueue::subscriptions() const {
  const LockGuard lock(mutex_);
  return topics_.list();
}

void HookQueue::push_publication(SubscriptionId id, std::shared_ptr<const TopicMessage> message) {
  const LockGuard lock(mutex_);
  const auto queue = topics_.queue_of(id);
  if (!queue) return;
  if (!has_room(*queue)) return static_cast<void>(topics_.drop(id, *message));
  push_reports(*queue);
  const auto bytes = message->topic.size() + message->message.size() + message->body.size();
  const auto repeats = topics_.take_repeat(id, *message);
  push(*queue, Published{id, repeats, std::move(message)}, bytes);
}

void HookQueue::push_loss(SubscriptionId id, const Missed& loss) {
  const LockGuard lock(mutex_);
  const auto queue = topics_.queue_of(id);
  if (!queue) return;
  topics_.add_report(id, loss);
  if (has_room(*queue)) push_reports(*queue);
}

/// While a queue is full, its losses are summed up behind it. They enter it ahead of the next publication, or
/// when it is empty. If they took each free place at once, a steady flood would leave none for publications.
void HookQueue::push_reports(QueueKey queue) {
  for (auto& report : topics_.take_reports(queue)) {
    const auto bytes = report.missed.topic.size();
    push(queue, std::move(report), bytes);
  }
}

std::vector<TopicHandlers::Dropped> HookQueue::take_dropped() {
  const LockGuard lock(mutex_);
  return topics_.take_dropped();
}

std::uint64_t HookQueue::waiting_bytes(SubscriptionId id) const {
  const LockGuard lock(mutex_);
  const auto queue = topics_.queue_of(id);
  return queue ? queues_.load(*queue).bytes : 0;
}

HookQueue::TopicLoad HookQueue::topic_load() const {
  const LockGuard lock(mutex_);
  return {delivered_, queues_.bytes() - queues_.load(kEvents).bytes};
}

// -- the hook thread

void HookQueue::work(const std::function<void(const Item&)>& run) {
  UniqueLock lock(mutex_);
  for (;;) {
    more_.wait(lock, [&]() PH_REQUIRES(mutex_) { return stopping_ || !queues_.empty(); });
    if (queues_.empty()) return;
    auto next = queues_.pop();
    if (queues_.load(next.queue).items == 0) push_reports(next.queue);
    running_ = next.number;
    if (const auto* published = std::get_if<Published>(&next.item);
        published != nullptr && !published->message->topic.empty())
      ++delivered_;
    lock.unlock();
    const auto began = boot_now();
    run(std::exchange(next.item, {}));
    const auto took = boot_now() - began;
    lock.lock();
    running_ = 0;
    queues_.charge(next.queue, took);
    handled_.notify_all();
  }
}

void HookQueue::stop() {
  const LockGuard lock(mutex_);
  stopping_ = true;
  more_.notify_all();
}

/// It ignores later items, because the program may go on publishing for ever.
bool HookQueue::await_handled(Time until) {
  UniqueLock lock(mutex_);
  for (const auto queue : queues_.keys()) push_reports(queue);
  const auto last = queues_.last_number();
  return handled_.wait_for(lock, std::max(until - boot_now(), Duration(0)), [&]() PH_REQUIRES(mutex_) {
    return !queues_.holds_up_to(last) && (running_ == 0 || running_ > last);
  });
}

HookQueue::Discarded HookQueue::discard() {
  Discarded discarded;
  const LockGuard lock(mutex_);
  for (const auto queue : queues_.keys()) {
    if (queue == kHooks) continue;
    for (auto& entry : queues_.erase(queue)) {
      if (auto* event = std::get_if<UserEvent>(&entry.item))
        discarded.events.push_back(std::move(event->name));
      else if (const auto* report = std::get_if<Report>(&entry.item))
        topics_.add_report(report->id, report->missed);
      else if (const auto& one = std::get<Published>(entry.item);
               topics_.drop(one.id, *one.message, one.repeats))
        ++discarded.publications;
    }
    push_reports(queue);
  }
  return discarded;
}

}  // namespace processhub::runtime
