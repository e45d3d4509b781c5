#include "core/runtime/hooks/topic_handlers.hpp"

namespace processhub::runtime {

SubscriptionId TopicHandlers::add(std::string pattern, Handler handler) {
  const LockGuard lock(mutex_);
  const auto id = ++last_;
  subscriptions_[id] = {std::move(pattern), std::make_shared<const Handler>(std::move(handler)), 0};
  return id;
}

void TopicHandlers::remove(SubscriptionId id) {
  const LockGuard lock(mutex_);
  subscriptions_.erase(id);
}

std::vector<std::pair<SubscriptionId, std::string>> TopicHandlers::list() const {
  const LockGuard lock(mutex_);
  std::vector<std::pair<SubscriptionId, std::string>> out;
  for (const auto& [id, subscription] : subscriptions_) out.emplace_back(id, subscription.pattern);
  return out;
}

std::shared_ptr<const TopicHandlers::Handler> TopicHandlers::find(SubscriptionId id) const {
  const LockGuard lock(mutex_);
  const auto found = subscriptions_.find(id);
  return found != subscriptions_.end() ? found->second.handler : nullptr;
}

}  // namespace processhub::runtime
