// TopicHandlers: the functions of this process that are subscribed to topics, and the publications that each
// of them has lost. HookQueue owns it, and locks.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/api/losses.hpp"
#include "core/protocol/event.hpp"
#include "core/runtime/hooks/fair_queues.hpp"
#include "processhub/hub.hpp"

namespace processhub::runtime {

struct TopicSubscriber {
  std::string pattern{};
  Hub::TopicHandler on_publication{};
  Hub::MissedHandler on_missed{};  ///< empty: it wants no reports
  /// The gateway's subscriptions share one queue, because its event ids rely on the order among them.
  bool is_gateway = false;
};

class TopicHandlers {
 public:
  using SubscriberPtr = std::shared_ptr<const TopicSubscriber>;
  using Dropped = protocol::event::PublicationsDropped;
  struct Report {
    SubscriptionId id = 0;
    Missed missed{};
  };
  /// The queues of the program's subscriptions have the keys above it.
  static constexpr QueueKey kGatewayQueue = 2;

  SubscriptionId add(TopicSubscriber subscriber);
  // Null or none: the subscription has ended.
  SubscriberPtr remove(SubscriptionId id);
  SubscriberPtr find(SubscriptionId id) const;
  std::optional<QueueKey> queue_of(SubscriptionId id) const;
  std::vector<std::pair<SubscriptionId, std::string>> list() const;

  /// `repeats`: what take_repeat() has returned for it. False: it counts as no loss.
  bool drop(SubscriptionId id, const TopicMessage& publication, std::uint64_t repeats = 0);
  /// Only for `on_missed`: whoever has found the loss counts it, and repeats it in the next publication.
  void add_report(SubscriptionId id, const Missed& loss);
  /// The dropped publications that this one has to add to its `missed`.
  std::uint64_t take_repeat(SubscriptionId id, const TopicMessage& next);
  /// Of all subscriptions that use this queue.
  std::vector<Report> take_reports(QueueKey queue);
  /// For the operator: the sum of each subscription since the last call.
  std::vector<Dropped> take_dropped();

 private:
  struct Subscription {
    SubscriberPtr subscriber{};
    QueueKey queue = 0;
    Losses losses{};
  };

  std::map<SubscriptionId, Subscription> subscriptions_{};
  std::set<std::pair<QueueKey, SubscriptionId>> with_reports_{};
  std::map<SubscriptionId, Dropped> dropped_{};
  SubscriptionId last_ = 0;
};

}  // namespace processhub::runtime
