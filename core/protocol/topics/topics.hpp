// Topics: the patterns of all subscribers on this node. It passes each publication, from here or from another
// node, and each gap in them, to the subscribers that match, within the share of a turn. Loop thread.
#pragma once

#include "core/protocol/topics/client_feeds.hpp"
#include "core/protocol/topics/copy_sender.hpp"
#include "core/protocol/topics/listeners.hpp"
#include "core/protocol/topics/loss_meter.hpp"
#include "core/protocol/topics/pending_publications.hpp"
#include "core/protocol/topics/topic_sender.hpp"
#include "core/protocol/topics/worker_cursors.hpp"

namespace processhub::protocol {

class Topics {
 public:
  Topics(Context& context, Links& links, Membership& membership, Supervisor& supervisor, CallRouter& calls);

  TopicSender& sender() { return sender_; }
  const TopicReceiver& receiver() const { return receiver_; }
  NodeLag& lag() { return lag_; }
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

  void on(event::AskTopicPosition ask) { take({ctx_.self()}, ask); }

  // -- peers
  void on(NodeId from, TopicNews&& news) { take({from}, std::move(news)); }
  void on(NodeId from, TopicReplay&& replay) { take({from}, std::move(replay)); }
  void on(NodeId from, const TopicMark& mark) { receiver_.on(from, mark); }
  void on_left(NodeId peer);
  /// That incarnation cannot return.
  void forget(NodeId peer) { take({peer}, PendingPublications::Forgotten()); }

  /// Subscribers here have yet to get a publication that has come.
  bool is_passing_on() const { return !pending_.empty() || workers_.is_offering(); }
  /// When the oldest publication of this node was accepted that a responsive peer has not confirmed.
  Time oldest_unconfirmed() const { return std::min(pending_.oldest_own(), sender_.oldest_unconfirmed()); }
  /// True: more is to do at once.
  bool work();
  /// The node ends: the program gets what waits, and all further publications at once. Workers get none.
  void stop_pacing();
  void on_end() { stop_pacing(), workers_.on_end(), copies_.on_end(), meter_.flush(); }
  void purge();
  void flush() { sender_.flush(), clients_.flush(), workers_.flush(); }
  void tick();
  Time next_deadline() const;

 private:
  using Source = PendingPublications::Source;

  /// Passes it on now, or queues it.
  template <class Content>
  void take(const Source& source, Content content) {
    if (may_pass_on()) return pass_on(source.node, ctx_.now, content);
    queue(source, std::move(content));
  }
  bool may_pass_on() const {
    return (!is_passing_on() && !ctx_.shares.publications.is_spent()) || has_ended_;
  }
  void queue(const Source& source, PendingPublications::Content content);
  /// Returns its bytes.
  std::size_t pass_on_oldest();
  // They take the content.
  void pass_on(NodeId from, Time came, event::PublishTopic& publication);
  void pass_on(NodeId /*from*/, Time /*came*/, const TopicGap& own) { lose(own), sender_.send(own); }
  void pass_on(NodeId from, Time /*came*/, TopicNews& news) { receiver_.on(from, std::move(news)); }
  void pass_on(NodeId from, Time /*came*/, TopicReplay& replay) { receiver_.on(from, std::move(replay)); }
  void pass_on(NodeId from, Time /*came*/, PendingPublications::Left /*unused*/) { receiver_.on_left(from); }
  void pass_on(NodeId from, Time /*came*/, PendingPublications::Forgotten /*unused*/) {
    receiver_.forget(from);
  }
  void pass_on(NodeId /*from*/, Time /*came*/, const event::AskTopicPosition& ask) {
    history_.on(ask, membership_);
  }

  /// `client`: 0 for this process. `on_stored` may be empty. It is called when the copies for durable
  /// subscriptions have ended.
  Result<void> publish(event::PublishTopic&& publish, std::uint64_t client = 0,
                       std::function<void()> on_stored = {});
  void on_client_publish(std::uint64_t client, const AdminRequest& request);
  Result<event::PublishTopic> read_publication(std::uint64_t client, const AdminRequest& request);
  Result<void> on_client_loss(std::uint64_t client, const AdminRequest& request);
  /// At most `count` accepted publications have not come as far as publish(). All nodes report that.
  void lose_unpublished(bool reliable, std::uint64_t count, std::uint64_t client = 0);
  void deliver(NodeId publisher, TopicNews&& news);
  void fan_out(const Subscribers& subscribers, const std::shared_ptr<NumberedTopic>& publication);
  void lose(const TopicGap& gap);
  void report(const Subscriber& to, TopicGap gap);

  Context& ctx_;
  Links& links_;
  const Membership& membership_;
  PendingPublications pending_{ctx_, links_};
  bool has_ended_ = false;
  LossMeter meter_{ctx_};
  TopicTree tree_{};
  TopicReceiver receiver_;
  NodeLag lag_{ctx_, pending_, receiver_};
  TopicHistory history_{ctx_, receiver_};
  TopicSender sender_;
  WorkerCursors workers_;
  ClientFeeds clients_{ctx_, links_.clients(), tree_, receiver_, history_, meter_};
  ClusterSubscriptions subscriptions_;
  CopySender copies_;
  Losses repeats_{};  ///< of the links, for `missed` of the next publication
};

}  // namespace processhub::protocol
