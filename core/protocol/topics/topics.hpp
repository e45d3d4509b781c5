// Topics: the patterns of all subscribers on this node. It passes each publication, from here or from another
// node, to those that match. Loop thread.
#pragma once

#include "core/protocol/topics/client_feeds.hpp"
#include "core/protocol/topics/loss_meter.hpp"
#include "core/protocol/topics/topic_sender.hpp"
#include "core/protocol/topics/worker_cursors.hpp"

namespace processhub::protocol {

class Topics {
 public:
  Topics(Context& context, Publications& publications, Links& links);

  TopicSender& sender() { return sender_; }
  TopicReceiver& receiver() { return receiver_; }
  TopicHistory& history() { return history_; }
  WorkerCursors& workers() { return workers_; }

  void on(event::PublishTopic&& publish);
  /// `child`: of the worker that subscribes; null if that has ended since.
  void on(const event::SubscribeTopic& subscribe, const LocalChild* child);
  void on(const event::UnsubscribeTopic& unsubscribe);
  void on(const event::PublicationsDropped& e) { meter_.count(e.place, e.count, e.subscriber); }
  /// False: its verb does not concern topics.
  bool on_client(std::uint64_t client, AdminRequest& request);

  void on_session_up(NodeId peer);
  void on_left(NodeId peer);
  void purge();
  void tick();
  Time next_deadline() const;

 private:
  Result<void> publish(event::PublishTopic&& publish);
  Result<void> on_client_publish(std::uint64_t client, AdminRequest& request);
  void deliver(NodeId publisher, TopicNews&& news);
  void hand_out(const Subscriber& to, const TopicLog::Item& publication);

  Context& ctx_;
  Links& links_;
  LossMeter meter_{ctx_};
  TopicTree tree_{};
  TopicReceiver receiver_;
  TopicHistory history_{ctx_, receiver_};
  TopicSender sender_;
  WorkerCursors workers_{ctx_, links_, tree_, receiver_, history_};
  ClientFeeds clients_{ctx_, links_, tree_, history_};
};

}  // namespace processhub::protocol
