// The part of ClientEngine that knows what the client subscribed to, and hands out what is published.
#include <algorithm>
#include <utility>

#include "core/base/mutex.hpp"
#include "core/protocol/wire/topic_messages.hpp"
#include "processhub/message.hpp"
#include "transport/assembly/client_engine.hpp"

namespace processhub::assembly {

namespace {
constexpr std::size_t kMostWaiting = 100'000;
constexpr std::size_t kMostWaitingBytes = 64 << 20;  // which the last ones may exceed
}  // namespace

SubscriptionId ClientEngine::add_subscription(std::string pattern, Client::TopicHandler handler) {
  if (home_.left()) return 0;
  const LockGuard lock(mutex_);
  const auto id = ++last_subscription_;
  if (++patterns_[pattern] == 1) changed_patterns_.insert(pattern);
  subscriptions_[id] = {std::move(pattern), std::make_shared<const Client::TopicHandler>(std::move(handler)),
                        0};
  return id;
}

void ClientEngine::remove_subscription(SubscriptionId id) {
  if (home_.left()) return;
  const LockGuard lock(mutex_);
  const auto known = subscriptions_.find(id);
  if (known == subscriptions_.end()) return;
  if (const auto pattern = patterns_.find(known->second.pattern); --pattern->second == 0) {
    changed_patterns_.insert(pattern->first);
    patterns_.erase(pattern);
  }
  subscriptions_.erase(known);
}

std::shared_ptr<const Client::TopicHandler> ClientEngine::handler_of(SubscriptionId id) const {
  const LockGuard lock(mutex_);
  const auto known = subscriptions_.find(id);
  return known != subscriptions_.end() ? known->second.handler : nullptr;
}

protocol::SubscribeArgs ClientEngine::subscriptions(bool changes) {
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

void ClientEngine::on_news(protocol::TopicNews news) {
  auto message = std::make_shared<TopicMessage>();
  message->missed = news.missed;
  message->topic = std::move(news.topic);
  message->message = std::move(news.message);
  message->body = std::move(news.body);
  message->publisher = news.publisher;
  message->number = news.number;
  message->reliable = news.reliable;
  hand_out(std::move(message));
}

void ClientEngine::hand_out(std::shared_ptr<TopicMessage> message) {
  struct Wanted {
    SubscriptionId id = 0;
    std::uint64_t dropped = 0;
  };
  std::vector<Wanted> wanted;
  {
    const LockGuard lock(mutex_);
    for (auto& [id, subscription] : subscriptions_) {
      if (!topic_matches(subscription.pattern, message->topic)) continue;
      if (waiting_news_.load() + wanted.size() >= kMostWaiting ||
          waiting_bytes_.load() >= kMostWaitingBytes) {
        ++subscription.dropped;
      } else {
        wanted.push_back({id, std::exchange(subscription.dropped, 0)});
      }
    }
  }
  for (auto& to : wanted) {
    auto told = message;
    if (to.dropped > 0) {
      told = std::make_shared<TopicMessage>(*message);
      told->missed += to.dropped;
    }
    ++waiting_news_;
    waiting_bytes_ += told->body.size();
    callbacks_.post([this, id = to.id, told = std::move(told)] {
      --waiting_news_;
      waiting_bytes_ -= told->body.size();
      if (const auto handler = handler_of(id)) (*handler)(*told);
    });
  }
}

}  // namespace processhub::assembly
