#include "core/runtime/hooks/topic_handlers.hpp"

namespace processhub::runtime {

SubscriptionId TopicHandlers::add(TopicSubscriber subscriber) {
  const auto id = ++last_;
  auto& added = subscriptions_[id];
  added.queue = subscriber.is_gateway ? kGatewayQueue : kGatewayQueue + id;
  added.losses.set_reporting(subscriber.on_missed != nullptr);
  added.subscriber = std::make_shared<const TopicSubscriber>(std::move(subscriber));
  return id;
}

TopicHandlers::SubscriberPtr TopicHandlers::remove(SubscriptionId id) {
  auto removed = subscriptions_.extract(id);
  if (removed.empty()) return nullptr;
  with_reports_.erase({removed.mapped().queue, id});
  return std::move(removed.mapped().subscriber);
}

TopicHandlers::SubscriberPtr TopicHandlers::find(SubscriptionId id) const {
  const auto found = subscriptions_.find(id);
  return found != subscriptions_.end() ? found->second.subscriber : nullptr;
}

std::optional<QueueKey> TopicHandlers::queue_of(SubscriptionId id) const {
  const auto found = subscriptions_.find(id);
  return found != subscriptions_.end() ? std::optional(found->second.queue) : std::nullopt;
}

std::vector<std::pair<SubscriptionId, std::string>> TopicHandlers::list() const {
  std::vector<std::pair<SubscriptionId, std::string>> out;
  out.reserve(subscriptions_.size());
  for (const auto& [id, subscription] : subscriptions_)
    out.emplace_back(id, subscription.subscriber->pattern);
  return out;
}

/// A message without a topic answers AskTopicPosition, and nobody has published it.
bool TopicHandlers::drop(SubscriptionId id, const TopicMessage& publication, std::uint64_t repeats) {
  const auto found = subscriptions_.find(id);
  if (found == subscriptions_.end() || publication.topic.empty()) return false;
  auto& [subscriber, queue, losses] = found->second;
  losses.drop(publication);
  if (repeats != 0)
    losses.add_repeat({publication.topic, publication.publisher, repeats, publication.reliable, true});
  if (losses.has_reports()) with_reports_.emplace(queue, id);
  auto& dropped = dropped_[id];
  if (dropped.count == 0)
    dropped = {subscriber->is_gateway ? LossPlace::stream : LossPlace::program, 0, subscriber->pattern};
  ++dropped.count;
  return true;
}

void TopicHandlers::add_report(SubscriptionId id, const Missed& loss) {
  const auto found = subscriptions_.find(id);
  if (found == subscriptions_.end()) return;
  found->second.losses.add_report(loss);
  if (found->second.losses.has_reports()) with_reports_.emplace(found->second.queue, id);
}

std::uint64_t TopicHandlers::take_repeat(SubscriptionId id, const TopicMessage& next) {
  return subscriptions_.at(id).losses.take_repeat(next);
}

std::vector<TopicHandlers::Report> TopicHandlers::take_reports(QueueKey queue) {
  std::vector<Report> reports;
  auto next = with_reports_.lower_bound({queue, 0});
  for (; next != with_reports_.end() && next->first == queue; next = with_reports_.erase(next))
    for (auto& missed : subscriptions_.at(next->second).losses.take_reports())
      reports.push_back({next->second, std::move(missed)});
  return reports;
}

std::vector<TopicHandlers::Dropped> TopicHandlers::take_dropped() {
  std::vector<Dropped> all;
  all.reserve(dropped_.size());
  for (auto& [id, dropped] : std::exchange(dropped_, {})) all.push_back(std::move(dropped));
  return all;
}

}  // namespace processhub::runtime
