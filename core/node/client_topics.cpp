#include "core/node/client_topics.hpp"

#include <utility>
#include <vector>

namespace processhub::runtime {

namespace {
constexpr std::size_t kMostUnhandled = 100'000;
constexpr std::size_t kMostUnhandledBytes = 64 << 20;  // which the last ones may exceed
}  // namespace

SubscriptionId ClientTopics::add(std::string pattern, ClientTopics::Handler handler) {
  if (home_.left()) return 0;
  const LockGuard lock(mutex_);
  const auto id = ++last_subscription_;
  if (++patterns_[pattern] == 1) changed_patterns_.insert(pattern);
  subscriptions_[id] = {std::move(pattern), std::make_shared<const Handler>(std::move(handler)), 0};
  return id;
}

void ClientTopics::remove(SubscriptionId id) {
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

std::shared_ptr<const ClientTopics::Handler> ClientTopics::handler_of(SubscriptionId id) const {
  const LockGuard lock(mutex_);
  const auto known = subscriptions_.find(id);
  return known != subscriptions_.end() ? known->second.handler : nullptr;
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

void ClientTopics::deliver(protocol::TopicNews news, CallbackRunner& callbacks) {
  const auto message = std::make_shared<TopicMessage>(
      TopicMessage{std::move(news.topic), std::move(news.message), std::move(news.body), news.publisher,
                   news.number, news.missed, news.reliable});
  struct Wanted {
    SubscriptionId id = 0;
    std::uint64_t dropped = 0;
  };
  std::vector<Wanted> wanted;
  {
    const LockGuard lock(mutex_);
    for (auto& [id, subscription] : subscriptions_) {
      if (!topic_matches(subscription.pattern, message->topic)) continue;
      if (waiting_.load() + wanted.size() >= kMostUnhandled || waiting_bytes_.load() >= kMostUnhandledBytes) {
        ++subscription.dropped;
      } else {
        wanted.push_back({id, std::exchange(subscription.dropped, 0)});
      }
    }
  }
  for (auto& to : wanted) {
    auto own = message;
    if (to.dropped > 0) {
      own = std::make_shared<TopicMessage>(*message);
      own->missed += to.dropped;
    }
    ++waiting_;
    waiting_bytes_ += own->body.size();
    callbacks.post([this, id = to.id, own = std::move(own)] {
      --waiting_;
      waiting_bytes_ -= own->body.size();
      if (const auto handler = handler_of(id)) (*handler)(*own);
    });
  }
}

}  // namespace processhub::runtime
