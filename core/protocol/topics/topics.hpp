// Topics: the patterns of all subscribers on this node. It passes each publication, from here or from another
// node, and each gap in them, to the subscribers that match. Loop thread.
#pragma once

#include "core/protocol/topics/client_feeds.hpp"
#include "core/protocol/topics/copy_sender.hpp"
#include "core/protocol/topics/listeners.hpp"
#include "core/protocol/topics/loss_meter.hpp"
#include "core/protocol/topics/topic_sender.hpp"
#include "core/protocol/topics/worker_cursors.hpp"

namespace processhub::protocol {

class Topics {
 public:
  Topics(Context& context, Links& links, Membership& membership, Supervisor& supervisor, CallRouter& calls);

  TopicSender& sender() { return sender_; }
  TopicReceiver& receiver() { return receiver_; }
  TopicHistory& history() { return history_; }
  WorkerCursors& workers() { return workers_; }
  ClientFeeds& clients() { return clients_; }
  ClusterSubscriptions& subscriptions() { return subscriptions_; }
  CopySender& copies() { return copies_; }
  Listeners listeners() const { return {tree_, workers_, clients_, subscriptions_.current()}; }

  void on(event::PublishTopic&& publish);
  void on(const event::SubscribeTopic& subscribe);
  void on(const event::UnsubscribeTopic& unsubscribe);
  void on(const event::PublicationsDropped& dropped);
  /// False: its verb does not concern topics.
  bool on_client(std::uint64_t client, AdminRequest& request);

  void on_left(NodeId peer);
  void on_end() { workers_.on_end(), copies_.on_end(), meter_.flush(); }
  void purge();
  void flush() { sender_.flush(), clients_.flush(); }
  void tick();
  Time next_deadline() const;

 private:
  Result<void> publish(event::PublishTopic&& publish, const CallerPtr& caller = nullptr);
  Result<void> on_client_publish(std::uint64_t client, AdminRequest& request);
  void deliver(NodeId publisher, TopicNews&& news);
  void fan_out(const Subscribers& subscribers, const std::shared_ptr<NumberedTopic>& publication);
  void lose(const TopicGap& gap);
  void report(const Subscriber& to, TopicGap gap);

  Context& ctx_;
  Links& links_;
  LossMeter meter_{ctx_};
  TopicTree tree_{};
  TopicReceiver receiver_;
  TopicHistory history_{ctx_, receiver_};
  TopicSender sender_;
  WorkerCursors workers_;
  ClientFeeds clients_{ctx_, links_.clients(), tree_, receiver_, history_, meter_};
  ClusterSubscriptions subscriptions_;
  CopySender copies_;
  Losses repeats_{};  ///< of the links, for `missed` of the next publication
};

}  // namespace processhub::protocol
