// ClientDriver: a client without its thread, sockets and clock. It admits the requests of any thread, gives
// them to a ClientCore in turns, and closes it. ClientEngine completes it for a program, and SimClient for
// the simulator.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>

#include "core/node/client_topics.hpp"
#include "core/node/message_path.hpp"
#include "core/protocol/clients/client_core.hpp"
#include "processhub/client.hpp"

namespace processhub::runtime {

class ClientDriver : protected protocol::ClientPort, public NodeClock {
 public:
  /// `self` must never have been used before.
  ClientDriver(NodeId self, const ClientConfig& config)
      : max_waiting_(config.max_waiting), core_(self, config.nodes, *this, config.one_node) {}

  // -- any thread. If call() or ask() is refused, its answer gets the error.
  void call(OutgoingMessage&& message, CallAnswer answer);
  Result<void> cast(OutgoingMessage&& message);
  void ask(protocol::ClientRequest request);
  Result<void> tell(protocol::ClientRequest request);
  ClientTopics& topics() { return topics_; }
  /// Refuses new requests. The turns continue until has_ended().
  void begin_close();
  bool has_queued_requests() const;
  /// Whether the node that it has last talked to has durable subscriptions.
  bool has_subscriptions() const {
    const LockGuard lock(mutex_);
    return last_gateway_.has_subscriptions;
  }
  const HomeProcess& home() const { return home_; }

 protected:
  // -- the client's thread
  void turn();
  /// When the next turn is due, unless a frame or wake() comes first.
  Time next_deadline() const {
    return std::min({core_.next_deadline(), closes_at_, drops_ > 0 ? drops_due_ : kNever});
  }
  bool has_ended() const { return has_ended_; }
  protocol::ClientCore& core() { return core_; }
  const protocol::ClientCore& core() const { return core_; }

 private:
  /// Any thread: a turn is needed.
  virtual void wake() = 0;
  virtual CallbackRunner& callbacks() = 0;
  /// No node: none answers.
  virtual void on_connection(NodeId gateway) = 0;

  Result<void> submit(OutgoingMessage& message, CallAnswer& answer);
  void send_drops(Time time);
  /// Calls add(requests) under the lock, if there is room. `publication_bytes`: 0 for other requests.
  template <class Add>
  Result<void> admit(std::size_t size, std::size_t publication_bytes, Add add);

  // -- ClientPort
  void finish(const CallAnswer& answer, Result<Bytes> result) final;
  void on_gateway(protocol::Gateway gateway) final;
  protocol::SubscribeArgs subscriptions(bool changes) final { return topics_.patterns(changes); }
  void on_news(protocol::TopicNews news) final { drops_ += topics_.deliver(std::move(news), callbacks()); }
  void on_missed(const Missed& loss) final { topics_.report(loss, callbacks()); }

  const HomeProcess home_{};
  const std::size_t max_waiting_;
  ClientTopics topics_{};

  mutable Mutex mutex_{};
  std::deque<protocol::ClientRequest> queue_ PH_GUARDED_BY(mutex_){};
  std::size_t queued_ PH_GUARDED_BY(mutex_) = 0;  ///< each message of a batch counts
  std::size_t open_ PH_GUARDED_BY(mutex_) = 0;    ///< requests that the core has not answered
  std::size_t queued_publication_bytes_ PH_GUARDED_BY(mutex_) = 0;
  std::size_t open_publication_bytes_ PH_GUARDED_BY(mutex_) = 0;
  bool is_over_ PH_GUARDED_BY(mutex_) = false;  ///< its one node is gone
  bool is_closing_ PH_GUARDED_BY(mutex_) = false;
  protocol::Gateway last_gateway_ PH_GUARDED_BY(mutex_){};  ///< also while there is none

  // Of the client's thread.
  protocol::ClientCore core_;
  Time closes_at_ = kNever;
  std::size_t unanswered_at_close_ = SIZE_MAX;  ///< bytes of publications, in the last turn of the close
  bool has_ended_ = false;
  std::uint64_t drops_ = 0;  ///< publications that `topics_` has dropped, and no node has counted yet
  Time drops_due_{};
};

}  // namespace processhub::runtime
