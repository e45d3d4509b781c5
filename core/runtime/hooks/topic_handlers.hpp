// TopicHandlers: the functions of this process that are subscribed to topics, and how much each of them
// missed. Any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutex.hpp"
#include "processhub/hub.hpp"

namespace processhub::runtime {

class TopicHandlers {
 public:
  using Handler = std::function<void(const TopicMessage&)>;

  SubscriptionId add(std::string pattern, Handler handler);
  void remove(SubscriptionId id);
  std::vector<std::pair<SubscriptionId, std::string>> list() const;
  /// Nothing: it has been removed.
  std::shared_ptr<const Handler> find(SubscriptionId id) const;

  /// `enqueue(dropped)` is called under the lock, so that messages keep their order; false: no room.
  /// `dropped`: how many found none since the last one that did.
  template <class Enqueue>
  void pass(SubscriptionId id, Enqueue enqueue) {
    const LockGuard lock(mutex_);
    const auto found = subscriptions_.find(id);
    if (found == subscriptions_.end()) return;
    auto& dropped = found->second.dropped;
    dropped = enqueue(dropped) ? 0 : dropped + 1;
  }

  /// How many have found no room since the last one that did. The next message no longer reports them.
  std::uint64_t take_dropped(SubscriptionId id) {
    const LockGuard lock(mutex_);
    const auto found = subscriptions_.find(id);
    return found != subscriptions_.end() ? std::exchange(found->second.dropped, 0) : 0;
  }

 private:
  struct Subscription {
    std::string pattern{};
    std::shared_ptr<const Handler> handler{};
    std::uint64_t dropped = 0;  ///< since the last one that found room
  };

  mutable Mutex mutex_{};
  std::map<SubscriptionId, Subscription> subscriptions_ PH_GUARDED_BY(mutex_){};
  SubscriptionId last_ PH_GUARDED_BY(mutex_) = 0;
};

}  // namespace processhub::runtime
