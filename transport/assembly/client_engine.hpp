// What a Client's thread does: it drives a ClientCore with real connections and real time, and ends its
// requests on the threads that users' callbacks run on.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/home_process.hpp"
#include "core/base/mutex.hpp"
#include "core/node/open_answers.hpp"
#include "core/protocol/clients/client_core.hpp"
#include "core/runtime/calls/callback_pool.hpp"
#include "processhub/client.hpp"
#include "transport/zmq/client_poller.hpp"

namespace processhub::assembly {

using protocol::ClientRequest;

class ClientEngine : private protocol::ClientPort {
 public:
  ClientEngine(ClientConfig config, std::unique_ptr<ClientPoller> poller);
  ~ClientEngine() override;  ///< close()
  ClientEngine(const ClientEngine&) = delete;
  ClientEngine& operator=(const ClientEngine&) = delete;

  /// Any thread. An error: the request was not taken, and its answer is not touched.
  Result<void> submit(ClientRequest request);
  /// The same for a call or cast that a MessageBatch takes. `answer`: null for a cast.
  Result<void> submit(const protocol::CallView& message, CallAnswer& answer);
  /// Takes effect with the next request of kind `subscribe`. Any thread.
  SubscriptionId add_subscription(std::string pattern, Client::TopicHandler handler);
  void remove_subscription(SubscriptionId id);
  Result<void> wait_connected(std::chrono::milliseconds timeout);
  NodeId node() const;
  /// Waits for callbacks that run, except on their own thread: then its end does.
  void close();

  const runtime::HomeProcess& home() const { return home_; }
  bool on_own_thread() const { return callbacks_.on_own_thread(); }

 private:
  struct Subscription {
    std::string pattern{};
    std::shared_ptr<const Client::TopicHandler> handler{};
    std::uint64_t dropped = 0;  ///< before the next one
  };

  Result<void> connect(LinkId link, const std::string& endpoint) override {
    return poller_->connect(link, endpoint);
  }
  void disconnect(LinkId link) override { poller_->disconnect(link); }
  void send(LinkId link, const Bytes& frame) override { static_cast<void>(poller_->send(link, frame)); }
  std::uint64_t fresh_nonce() override;
  std::optional<std::map<NodeId, protocol::ClientMember>> read_members(const Bytes& answer) override;
  void finish(const CallAnswer& answer, Result<Bytes> result) override;
  void on_gateway(protocol::Gateway gateway) override;
  protocol::SubscribeArgs subscriptions(bool changes) override;
  void on_news(protocol::TopicNews news) override;

  /// Calls add() under the lock, if there is room.
  template <class Add>
  Result<void> admit(std::size_t size, Add add);
  void run();
  void turn();
  void wait(Time until);
  void on_event(ClientPoller::Event& event);
  void hand_out(std::shared_ptr<TopicMessage> message);
  /// Null: the subscription has ended.
  std::shared_ptr<const Client::TopicHandler> handler_of(SubscriptionId id) const;

  const runtime::HomeProcess home_{};
  const ClientConfig config_;
  const std::unique_ptr<ClientPoller> poller_;
  runtime::CallbackPool callbacks_;

  // Shared with the callers.
  mutable Mutex mutex_{};
  std::condition_variable connected_{};
  std::deque<ClientRequest> submitted_ PH_GUARDED_BY(mutex_){};
  std::size_t fresh_ PH_GUARDED_BY(mutex_) = 0;  ///< requests and messages in submitted_
  std::size_t taken_ PH_GUARDED_BY(mutex_) = 0;  ///< requests without an answer that the thread holds
  bool closing_ PH_GUARDED_BY(mutex_) = false;
  std::once_flag joined_{};   ///< its thread
  std::once_flag stopped_{};  ///< that of the callbacks
  NodeId shown_gateway_ PH_GUARDED_BY(mutex_){};
  bool knows_nodes_ PH_GUARDED_BY(mutex_) = false;
  protocol::Gateway last_gateway_ PH_GUARDED_BY(mutex_){};  ///< also while there is none
  std::map<SubscriptionId, Subscription> subscriptions_ PH_GUARDED_BY(mutex_){};
  std::map<std::string, std::uint32_t> patterns_ PH_GUARDED_BY(mutex_){};  ///< of how many subscriptions
  std::set<std::string> changed_patterns_ PH_GUARDED_BY(mutex_){};  ///< since the node was told of them
  SubscriptionId last_subscription_ PH_GUARDED_BY(mutex_) = 0;
  Error failure_ PH_GUARDED_BY(mutex_){};  ///< why there is no gateway

  // The thread's own.
  protocol::ClientCore core_;
  std::atomic<std::size_t> waiting_news_{0};   ///< for handlers
  std::atomic<std::size_t> waiting_bytes_{0};  ///< of their bodies
  std::vector<ClientPoller::Event> events_{};
  std::thread thread_{};
};

}  // namespace processhub::assembly
