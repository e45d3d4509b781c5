// ClientTopics: the subscriptions of a client. It passes each publication to the handlers that match, and
// drops it if too many wait for them. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/base/home_process.hpp"
#include "core/base/mutex.hpp"
#include "core/node/environment.hpp"
#include "core/protocol/wire/topic_messages.hpp"
#include "processhub/topic.hpp"

namespace processhub::runtime {

class ClientTopics {
 public:
  using Handler = std::function<void(const TopicMessage&)>;

  // The node learns of a change with the next request of the kind `subscribe`.
  SubscriptionId add(std::string pattern, Handler handler);
  void remove(SubscriptionId id);

  /// All patterns, or only the changes since the last call.
  protocol::SubscribeArgs patterns(bool changes);
  void deliver(protocol::TopicNews news, CallbackRunner& callbacks);

 private:
  struct Subscription {
    std::string pattern{};
    std::shared_ptr<const Handler> handler{};
    std::uint64_t dropped = 0;  ///< since the last publication that its handler got
  };

  /// Null: the subscription has ended.
  std::shared_ptr<const Handler> handler_of(SubscriptionId id) const;

  const HomeProcess home_{};
  mutable Mutex mutex_{};
  std::map<SubscriptionId, Subscription> subscriptions_ PH_GUARDED_BY(mutex_){};
  std::map<std::string, std::uint32_t> patterns_ PH_GUARDED_BY(mutex_){};  ///< with their number of uses
  std::set<std::string> changed_patterns_ PH_GUARDED_BY(mutex_){};
  SubscriptionId last_subscription_ PH_GUARDED_BY(mutex_) = 0;
  std::atomic<std::size_t> waiting_{0};        ///< publications that wait for their handlers
  std::atomic<std::size_t> waiting_bytes_{0};  ///< of their bodies
};

}  // namespace processhub::runtime
