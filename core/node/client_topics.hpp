// ClientTopics: the subscriptions of a client, and the bounded queue of their handlers. Each handler call is
// a task of its own, and only one is posted at a time, so other callbacks never wait behind the queue. Any
// thread, unless a function names one.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/api/losses.hpp"
#include "core/base/home_process.hpp"
#include "core/base/mutex.hpp"
#include "core/node/environment.hpp"
#include "core/protocol/topics/topic_tree.hpp"
#include "core/protocol/wire/topic_messages.hpp"
#include "processhub/topic.hpp"

namespace processhub::runtime {

class ClientTopics {
 public:
  using Handler = std::function<void(const TopicMessage&)>;
  using MissedHandler = std::function<void(const Missed&)>;
  static constexpr std::size_t kMostWaiting = 100'000;
  static constexpr std::size_t kMostWaitingBytes = 64 << 20;  ///< which the last publication may exceed

  // The node learns of a change with the next request of the kind `subscribe`.
  SubscriptionId add(const std::string& pattern, Handler handler, MissedHandler on_missed = {});
  void remove(SubscriptionId id);
  /// All patterns, or only the changes since the last call.
  protocol::SubscribeArgs patterns(bool changes);

  // -- the client's thread
  /// Returns the number of subscriptions for which the publication was dropped. Its handlers may wait for
  /// post_if_idle(), so that the callback thread is not woken for each publication.
  std::size_t deliver(protocol::TopicNews news, CallbackRunner& callbacks);
  void post_if_idle(CallbackRunner& callbacks);
  /// A loss before this queue. An inexact one concerns all subscriptions.
  void report(const Missed& loss, CallbackRunner& callbacks);
  /// A handler runs or is posted, so a task that is posted now waits for it.
  bool is_busy() const { return is_busy_; }
  /// Posts one task for all that waits, because a runner that stops takes no further tasks.
  void finish(CallbackRunner& callbacks);

 private:
  struct Handlers {
    Handler on_message{};
    MissedHandler on_missed{};
  };
  struct Subscription {
    std::shared_ptr<const Handlers> handlers{};
    Losses losses{};
    std::vector<Missed>
        reporting{};  ///< taken from `losses` at once, so that new losses cannot hold the queue
  };
  struct Waiting {
    SubscriptionId id = 0;
    std::shared_ptr<const TopicMessage> message{};  ///< null: the subscription's reports are due
    std::uint64_t dropped = 0;                      ///< to be added to its `missed`
  };
  struct Call {
    std::shared_ptr<const Handlers> handlers{};  ///< null: the subscription has ended
    Waiting waiting{};
    Missed loss{};
  };

  /// Runs `count`, and queues the subscription's reports if they are its first.
  template <class Count>
  void note_loss(SubscriptionId id, Subscription& subscription, Count count) PH_REQUIRES(mutex_);
  void run_task(CallbackRunner& callbacks);
  /// False: nothing waits.
  bool run_next();
  Call take_call() PH_REQUIRES(mutex_);

  const HomeProcess home_{};
  mutable Mutex mutex_{};
  HashMap<SubscriptionId, Subscription> subscriptions_ PH_GUARDED_BY(mutex_){};
  protocol::TopicTree tree_ PH_GUARDED_BY(mutex_){};  ///< the key of a subscriber is its id
  std::map<std::string, std::uint32_t> patterns_ PH_GUARDED_BY(mutex_){};  ///< with their number of uses
  std::set<std::string> changed_patterns_ PH_GUARDED_BY(mutex_){};
  SubscriptionId last_subscription_ PH_GUARDED_BY(mutex_) = 0;
  std::deque<Waiting> waiting_ PH_GUARDED_BY(mutex_){};
  std::size_t waiting_bytes_ PH_GUARDED_BY(mutex_) = 0;
  std::atomic<bool> is_busy_{false};  ///< written under the lock
};

}  // namespace processhub::runtime
