// HookQueue: what waits for the hook thread. Hooks, events and each subscription have a queue of their own,
// with its own limit, so a slow handler loses and delays only its own work. Any thread pushes, and the thread
// of the HookRunner calls work().
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/runtime/hooks/fair_queues.hpp"
#include "core/runtime/hooks/topic_handlers.hpp"
#include "processhub/hooks.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

class HookQueue {
 public:
  /// Of the hooks, and of each subscription. The last publication may exceed the bytes.
  static constexpr std::size_t kMostItems = 100'000;
  static constexpr std::size_t kMostBytes = 64 << 20;
  /// Further events wait in the node's event queue, where locks and priorities still apply to them.
  static constexpr std::size_t kEventWindow = 4 << 20;

  /// A hook event for functions made with processhub::on().
  struct Typed {
    std::string_view event{};
    std::shared_ptr<const void> what{};
  };
  struct UserEvent {
    std::string name{};
    NodeId from{};
    Bytes body{};
  };
  struct Published {
    SubscriptionId id = 0;
    std::uint64_t repeats = 0;  ///< to be added to its `missed`
    std::shared_ptr<const TopicMessage> message{};
  };
  using Report = TopicHandlers::Report;
  using Item = std::variant<HookEvent, Typed, UserEvent, Published, Report>;

  /// `item` is a HookEvent or Typed. False: too many wait.
  bool push_hook(Item item);
  /// Never drops, because the event loop keeps to event_room().
  void push_event(UserEvent event);
  /// In bytes, as EventBudget counts them.
  std::size_t event_room() const;

  SubscriptionId subscribe(TopicSubscriber subscriber);
  void unsubscribe(SubscriptionId id);
  /// Null: the subscription has ended.
  TopicHandlers::SubscriberPtr subscriber(SubscriptionId id) const;
  std::vector<std::pair<SubscriptionId, std::string>> subscriptions() const;
  void push_publication(SubscriptionId id, std::shared_ptr<const TopicMessage> message);
  /// A loss before the publications reached this queue.
  void push_loss(SubscriptionId id, const Missed& loss);
  std::vector<TopicHandlers::Dropped> take_dropped();
  /// In the queue of this subscription, which all those of the gateway share.
  std::uint64_t waiting_bytes(SubscriptionId id) const;
  struct TopicLoad {
    std::uint64_t delivered = 0;
    std::uint64_t waiting_bytes = 0;
  };
  /// Of all subscriptions.
  TopicLoad topic_load() const;

  /// Runs each item without the lock. Returns when the queues are empty after stop().
  void work(const std::function<void(const Item&)>& run);
  void stop();
  /// Waits until all items that were pushed before have run. False: `until` came first.
  bool await_handled(Time until);
  struct Discarded {
    std::vector<std::string> events{};  ///< their names
    std::uint64_t publications = 0;
  };
  /// Drops the waiting events and publications. Hooks stay, and the publications are reported as lost.
  Discarded discard();

 private:
  static constexpr QueueKey kHooks = 0;
  static constexpr QueueKey kEvents = 1;
  static_assert(kEvents < TopicHandlers::kGatewayQueue);

  bool has_room(QueueKey queue) const PH_REQUIRES(mutex_);
  void push(QueueKey queue, Item&& item, std::size_t bytes) PH_REQUIRES(mutex_);
  void push_reports(QueueKey queue) PH_REQUIRES(mutex_);

  mutable Mutex mutex_{};
  std::condition_variable more_{};
  std::condition_variable handled_{};
  FairQueues<Item> queues_ PH_GUARDED_BY(mutex_){};
  TopicHandlers topics_ PH_GUARDED_BY(mutex_){};
  std::uint64_t running_ PH_GUARDED_BY(mutex_) = 0;    ///< the number of the item; 0: none
  std::uint64_t delivered_ PH_GUARDED_BY(mutex_) = 0;  ///< publications
  bool stopping_ PH_GUARDED_BY(mutex_) = false;
};

}  // namespace processhub::runtime
