#include "core/node/client_topics.hpp"

#include <algorithm>
#include <utility>

namespace processhub::runtime {

namespace {
constexpr std::size_t kWorthWaking = 1'024;
constexpr std::size_t kBytesWorthWaking = 256 << 10;

std::size_t size_of(const TopicMessage& message) {
  return message.topic.size() + message.message.size() + message.body.size();
}

protocol::Subscriber subscriber_of(SubscriptionId id) { return {protocol::SubscriberKind::program, id}; }
}  // namespace

SubscriptionId ClientTopics::add(const std::string& pattern, Handler handler, MissedHandler on_missed) {
  if (home_.left()) return 0;
  const LockGuard lock(mutex_);
  const auto id = ++last_subscription_;
  if (++patterns_[pattern] == 1) changed_patterns_.insert(pattern);
  tree_.add(subscriber_of(id), pattern);
  auto& subscription = subscriptions_[id];
  subscription.losses.set_reporting(static_cast<bool>(on_missed));
  subscription.handlers =
      std::make_shared<const Handlers>(Handlers{std::move(handler), std::move(on_missed)});
  return id;
}

void ClientTopics::remove(SubscriptionId id) {
  if (home_.left()) return;
  const LockGuard lock(mutex_);
  const auto known = subscriptions_.find(id);
  if (known == subscriptions_.end()) return;
  const auto pattern = patterns_.find(*tree_.patterns_of(subscriber_of(id)).begin());
  if (--pattern->second == 0) {
    changed_patterns_.insert(pattern->first);
    patterns_.erase(pattern);
  }
  tree_.remove_all(subscriber_of(id));
  subscriptions_.erase(known);
}

protocol::SubscribeArgs ClientTopics::patterns(bool changes) {
  protocol::SubscribeArgs args;
  args.change = changes;
  const LockGuard lock(mutex_);
  const auto changed = std::exchange(changed_patterns_, {});
  if (changes) {
    for (const auto& pattern : changed)
      (patterns_.contains(pattern) ? args.patterns : args.gone).push_back(pattern);
  } else {
    for (const auto& [pattern, uses] : patterns_) args.patterns.push_back(pattern);
  }
  return args;
}

template <class Count>
void ClientTopics::note_loss(SubscriptionId id, Subscription& subscription, Count count) {
  const bool is_queued = subscription.losses.has_reports();
  count(subscription.losses);
  if (!is_queued && subscription.losses.has_reports()) waiting_.push_back({id});
}

std::size_t ClientTopics::deliver(protocol::TopicNews news, CallbackRunner& callbacks) {
  const auto message = std::make_shared<const TopicMessage>(
      TopicMessage{std::move(news.topic), std::move(news.message), std::move(news.body), news.publisher,
                   news.number, news.missed, news.reliable, news.order});
  std::size_t dropped = 0;
  {
    const LockGuard lock(mutex_);
    const bool is_over_bytes = waiting_bytes_ >= kMostWaitingBytes;  // the subscriptions share one body
    for (const auto& [kind, id] : tree_.match(message->topic)) {
      auto& subscription = subscriptions_.at(id);
      if (is_over_bytes || waiting_.size() >= kMostWaiting) {
        note_loss(id, subscription, [&](Losses& losses) { losses.drop(*message); });
        ++dropped;
      } else {
        waiting_.push_back({id, message, subscription.losses.take_repeat(*message)});
        waiting_bytes_ += size_of(*message);
      }
    }
    if (waiting_.size() < kWorthWaking && waiting_bytes_ < kBytesWorthWaking) return dropped;
  }
  post_if_idle(callbacks);
  return dropped;
}

/// The node's `missed` already repeats this loss.
void ClientTopics::report(const Missed& loss, CallbackRunner& callbacks) {
  {
    const LockGuard lock(mutex_);
    const auto add = [&](Losses& losses) { losses.add_report(loss); };
    for (const auto& [kind, id] : loss.exact ? tree_.match(loss.topic) : tree_.subscribers())
      note_loss(id, subscriptions_.at(id), add);
  }
  post_if_idle(callbacks);
}

void ClientTopics::finish(CallbackRunner& callbacks) {
  callbacks.post([this] {
    while (run_next()) {
    }
  });
}

void ClientTopics::post_if_idle(CallbackRunner& callbacks) {
  {
    const LockGuard lock(mutex_);
    if (waiting_.empty() || is_busy_.exchange(true)) return;
  }
  callbacks.post([this, &callbacks] { run_task(callbacks); });
}

void ClientTopics::run_task(CallbackRunner& callbacks) {
  run_next();
  {
    const LockGuard lock(mutex_);
    if (waiting_.empty()) return is_busy_.store(false);
  }
  callbacks.post([this, &callbacks] { run_task(callbacks); });
}

bool ClientTopics::run_next() {
  UniqueLock lock(mutex_);
  if (waiting_.empty()) return false;
  const auto [handlers, waiting, loss] = take_call();
  lock.unlock();
  if (!handlers) return true;
  try {
    if (!waiting.message) {
      handlers->on_missed(loss);
    } else if (waiting.dropped == 0) {
      handlers->on_message(*waiting.message);
    } else {
      auto own = *waiting.message;
      own.missed += waiting.dropped;
      handlers->on_message(own);
    }
  } catch (...) {  // NOLINT(bugprone-empty-catch): a client ignores the exceptions of its callbacks
  }
  return true;
}

ClientTopics::Call ClientTopics::take_call() {
  Call call{.waiting = std::move(waiting_.front())};
  waiting_.pop_front();
  if (call.waiting.message) waiting_bytes_ -= size_of(*call.waiting.message);
  const auto known = subscriptions_.find(call.waiting.id);
  if (known == subscriptions_.end()) return call;
  call.handlers = known->second.handlers;
  if (call.waiting.message) return call;
  auto& reporting = known->second.reporting;
  if (reporting.empty()) {
    reporting = known->second.losses.take_reports();
    std::ranges::reverse(reporting);
  }
  call.loss = std::move(reporting.back());
  reporting.pop_back();
  if (!reporting.empty()) waiting_.push_front(call.waiting);
  return call;
}

}  // namespace processhub::runtime
