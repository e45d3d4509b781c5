// Topics: what is published here goes to the subscribers of this node at once and to all other nodes as a
// publication. Those may be lost: a number under each topic shows it. Reliable ones stay here for a while;
// who notices that one is missing asks for it over the session.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/links/publications.hpp"
#include "core/protocol/messaging/call_router.hpp"
#include "core/protocol/topics/catch_up.hpp"
#include "core/protocol/topics/loss_meter.hpp"
#include "core/protocol/topics/replay.hpp"
#include "core/protocol/topics/topic_backlog.hpp"
#include "core/protocol/topics/topic_log.hpp"
#include "core/protocol/topics/topic_tree.hpp"

namespace processhub::protocol {

class Topics {
 public:
  Topics(Context& context, Publications& publications, Links& links)
      : ctx_(context), publications_(publications), links_(links) {}

  void on(event::PublishTopic&& publish);
  /// `child`: whose worker it is, if it is one's.
  void on(const event::SubscribeTopic& subscribe, const LocalChild* child);
  void on(const event::UnsubscribeTopic& unsubscribe);
  void on(const event::PublicationsDropped& e) { meter_.count(e.place, e.count, e.subscriber); }
  /// The verbs subscribe and publish of clients. False: it is another verb.
  bool on_client(std::uint64_t client, AdminRequest& request);

  void on(NodeId from, TopicNews&& news);
  void on(NodeId from, const TopicMark& mark);
  void on(NodeId from, const TopicAsk& ask);
  void on(NodeId from, TopicReplay&& replay);
  void on_session_up(NodeId peer);
  /// How many reliable ones were published here: it asks for those that it lacks.
  void tell_mark(NodeId peer);
  /// Of its reliable ones none is known to be missing.
  bool has_all_of(NodeId peer) const;
  void on_left(NodeId peer);
  /// That life of the node cannot come back. What it published last stays for workers that move just now.
  void forget(NodeId peer);
  void purge();
  void tick();
  Time next_deadline() const;

  // -- workers that end, start again and move (topics_workers.cpp): reliable messages wait for their next
  // life
  /// It takes messages from now on, for the first time or again.
  void on_worker_up(std::uint64_t serial);
  /// It has ended, or is frozen. Takes what it was handed in vain out of what it left.
  void on_worker_down(std::uint64_t serial, std::vector<PostedMessage>& leftovers);
  void on_worker_frozen(std::uint64_t serial, std::vector<PostedMessage>& leftovers);
  /// It was posted, and met no worker.
  void on_undelivered(const event::Undelivered& back);
  /// The child, whose worker is frozen, is about to run there.
  void hand_over(const LocalChild& child, NodeId to);
  /// The child, which ran here, runs there next; no node: nowhere.
  void on_gone(const Uid& uid, NodeId to);
  bool keeps_place_of(const Uid& uid) const { return !parted_.empty() && parted_.contains(uid); }
  std::vector<Uid> kept_places() const;
  /// The child now belongs on that node, which may be this one.
  void redirect(const Uid& uid, NodeId node);
  /// `local`: the child here, if there is one.
  void on(const TopicPlace& place, const LocalChild* local, const std::function<bool(NodeId)>& is_up);
  bool has_places_to_tell() const { return !leaving_.empty() || !have_left_.empty(); }
  /// A worker has ended here before it knew its place, and its next node has not been told one yet.
  bool awaits_places() const { return !parted_unplaced_.empty(); }

  // -- readers with a position (topics_replay.cpp)
  void on(const event::AskTopicPosition& ask, const Membership& membership);
  ReplayOutcome replay(const CallRequest& call, const Membership& membership) const;

 private:
  using Name = std::pair<bool, std::string>;  ///< reliable or not, and the topic
  /// What another node publishes.
  struct Stream {
    std::uint64_t lossy = 0;  ///< order of the newest one
    std::uint64_t taken = 0;  ///< of the reliable ones: all up to this are delivered, or given up
    std::uint64_t known = 0;  ///< so many there are
    std::map<std::uint64_t, TopicNews> early{};  ///< reliable ones that wait for one before them
    std::size_t early_bytes = 0;
    /// The newest under each topic: of reliable ones, and of others that somebody here wants.
    std::map<Name, std::uint64_t> numbers{};
    Time ask_due = kNever;
    Time last_came{};
    bool over = false;  ///< that life of the node cannot come back
  };
  /// By publisher: all reliable ones up to this order.
  using Had = std::map<NodeId, std::uint64_t>;
  /// A worker that subscribed.
  struct Listener {
    Uid uid{};
    bool up = false;
    bool placed = false;  ///< `had` is final: with that it begins once it is up
    bool begun = false;   ///< it is posted what comes; before, that stays in the logs
    Had had{};            ///< before it begins all that it had; then what has yet to come here
    Had back{};           ///< all before the first that came back
    Time since{};         ///< its child listens, in this life and earlier ones
    Time until = kNever;  ///< then it is not told any more what it had elsewhere
    NodeId to{};          ///< its child goes on there
    /// What a durable worker had handled, and perhaps not saved, when it ended. `had` is behind these, and
    /// behind one that has thrown; their numbers tell the next life which of them its record has.
    std::vector<PostedMessage> undone{};
  };
  /// Of a child without a worker here.
  struct Parted {
    Had had{};
    Time since{};
    Time until{};
    NodeId to{};
    bool placed = true;  ///< false: it moved on before it was told here what it had; that follows it
    std::vector<PostedMessage> undone{};
  };

  Result<void> publish(event::PublishTopic&& publish);
  Result<void> on_client_publish(std::uint64_t client, AdminRequest& request);
  Result<void> on_client_subscribe(std::uint64_t client, AdminRequest& request);
  void catch_up();
  void send_to_client(std::uint64_t client, const NumberedTopic& told);
  void take_reliable(NodeId from, Stream& stream, TopicNews&& news);
  static void keep_early(Stream& stream, TopicNews&& news);
  void take_early(NodeId from, Stream& stream);
  void look_for_gap(NodeId from, Stream& stream);
  std::uint64_t missed_before(Stream& stream, const TopicNews& news, bool wanted);
  void deliver(NodeId publisher, Stream* stream, TopicNews&& news);
  void hand_out(const Subscriber& to, const std::shared_ptr<const NumberedTopic>& news);

  bool logs_lossy() const { return !ctx_.config.gateway.empty(); }
  void note_lossy(NodeId publisher, const TopicNews& news);
  Replay::Node replay_node(const Membership& membership) const;

  void hand_to_worker(std::uint64_t serial, const std::shared_ptr<const NumberedTopic>& news);
  void post(std::uint64_t serial, const Uid& uid, const std::shared_ptr<const NumberedTopic>& news);
  std::uint64_t come_here(NodeId publisher) const;
  Had had_by_now(Had more) const;
  static Had place_before(const std::vector<PostedMessage>& undone, Had had);
  static void take_back(Had& had, const NumberedTopic& news);
  void end(Listener& listener, std::vector<PostedMessage>& leftovers);
  void begin(std::uint64_t serial, Listener& listener);
  void look_at_listeners();
  const TopicLog& log_of(NodeId publisher) const { return publisher == ctx_.self() ? own_ : others_; }
  void send_backlog(const std::vector<TopicHad>& had, NodeId to);
  void tell_place(const Uid& uid, Had had, Time since, NodeId to);
  Had read_place(const TopicPlace& place, Time since, const std::function<bool(NodeId)>& is_up) const;

  Context& ctx_;
  Publications& publications_;
  Links& links_;
  LossMeter meter_{ctx_};
  TopicTree tree_{};
  std::map<Name, std::uint64_t> numbers_{};
  std::uint64_t lossy_ = 0;
  std::uint64_t reliable_ = 0;
  TopicLog own_{};
  TopicLog others_{};
  TopicLog lossy_log_{};
  TopicBacklog backlog_{};
  std::uint64_t arrivals_ = 0;
  std::map<NodeId, std::uint64_t> since_{};  ///< how many reliable ones there were when a node was met
  std::map<NodeId, Stream> streams_{};
  std::map<std::uint64_t, CatchUp> catch_ups_{};  ///< by client
  Time mark_due_ = kNever;
  Duration mark_wait_{};
  std::map<std::uint64_t, Listener> listeners_{};        ///< by serial
  std::set<std::pair<Time, std::uint64_t>> unplaced_{};  ///< of these, by `until`
  std::set<std::pair<Time, Uid>> parted_unplaced_{};     ///< the same for workers that have ended meanwhile
  std::map<Uid, Parted> parted_{};
  std::vector<Uid> leaving_{};  ///< parted in this turn, and told in the next: something may still come back
  std::vector<Uid> have_left_{};  ///< told now
};

}  // namespace processhub::protocol
