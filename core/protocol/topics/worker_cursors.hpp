// WorkerCursors: the subscriptions of this node's children. A child keeps its cursor and its patterns through
// restarts, and they follow it to its next node. This class decides when a worker gets its publications and
// reports. Loop thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/report.hpp"
#include "core/protocol/topics/cursor_rules.hpp"
#include "core/protocol/topics/cursor_transfers.hpp"
#include "core/protocol/topics/inherited_patterns.hpp"
#include "core/protocol/topics/node_lag.hpp"
#include "core/protocol/topics/topic_tree.hpp"

namespace processhub::protocol {

class WorkerCursors {
 public:
  struct Parts {
    Context& context;
    Links& links;
    const Membership& membership;
    Supervisor& supervisor;
    TopicTree& tree;
    const TopicReceiver& receiver;
    NodeLag& lag;
    TopicHistory& history;
    LossMeter& meter;
  };
  explicit WorkerCursors(Parts parts);

  // -- `key` is that of a worker in the tree
  void offer(std::uint64_t key, const TopicLog::Item& publication);
  void offer(std::uint64_t key, const TopicGap& gap);
  /// For the workers of one publication that do not fit into the turn, in the order of their keys.
  void offer_later(std::uint64_t key, const TopicLog::Item& publication) {
    if (!is_offering()) round_.publication = publication;
    round_.keys.push_back(key);
  }
  bool is_offering() const { return round_.publication != nullptr; }
  void continue_offers(TurnShare& share);
  /// Before the next publication or gap.
  void finish_offers() {
    if (TurnShare all(SIZE_MAX); is_offering()) continue_offers(all);
  }
  void add_to_report(std::uint64_t key, PatternReport& report) const;

  /// To which the child's present worker has subscribed.
  std::vector<std::string> patterns_of(const Uid& uid) const;

  // -- workers
  void on(const event::SubscribeTopic& subscribe);
  void on(const event::UnsubscribeTopic& unsubscribe);
  /// After the supervisor: it takes messages, for the first time or again.
  void on_worker_up(std::uint64_t serial);
  // Before the supervisor. They take the publications and reports out of the leftovers.
  void on_worker_frozen(std::uint64_t serial, std::vector<PostedMessage>& leftovers);
  void on_worker_down(std::uint64_t serial, std::vector<PostedMessage>& leftovers);
  /// False: it is for the supervisor.
  bool on_undelivered(event::Undelivered& back);

  // -- moves (worker_cursors_moves.cpp)
  /// The child, whose worker is frozen, is about to run there.
  void hand_over(const LocalChild& child, NodeId to);
  /// The child, which ran here, runs there next; no node: nowhere.
  void on_gone(const LocalChild& child, NodeId to);
  bool keeps_cursor_of(const Uid& uid) const;
  std::vector<Uid> kept_cursors() const;
  /// The child now belongs on that node, which may be this one.
  void redirect(const Uid& uid, NodeId node);
  /// The child comes with a state, and its cursor will follow.
  void on_preparing(const Uid& uid, NodeId from);
  void on(NodeId from, TopicPlace&& message);
  bool has_cursors_to_send() const { return !leaving_.empty() || !have_left_.empty(); }
  /// For a node that leaves: the latest progress of the cursors that it has to send; none: all are sent.
  std::optional<Time> last_progress() const;
  /// Sends the cursors without their unsent publications, which their workers get reported. Returns how many.
  std::uint64_t drop_unsent() { return transfers_.drop_unsent(); }

  /// The node ends, so the operator sees what its cursors still hold.
  void on_end();
  void purge();
  void flush() { transfers_.flush(); }
  void tick();
  Time next_deadline() const;

 private:
  struct Subscription {
    std::uint64_t key = 0;
    Uid uid{};
    WorkerCursor cursor;
    InheritedPatterns inherited{};
    SubscriberState state{};   ///< only enter() changes it
    std::uint64_t serial = 0;  ///< of its worker; 0: it has none
    bool wants_reports = false;
    NodeId to{};                  ///< its child goes on there
    Time since{};                 ///< its child has subscribed, with this worker or an earlier one
    Time awaited_until = kNever;  ///< of a cursor that is awaited
    Time next_report{};
    /// With a worker, the inherited patterns end then. Without one, the subscription does unless its child is
    /// here.
    Time expires = kNever;

    bool has_worker() const { return state.worker != ReaderState::none; }
    Subscriber subscriber() const { return {SubscriberKind::worker, key}; }
  };

  /// A publication that is in the history, but that some workers have not been offered yet.
  struct Round {
    TopicLog::Item publication{};
    std::vector<std::uint64_t> keys{};
    std::size_t next = 0;
    std::set<std::uint64_t> served{};  ///< out of turn
  };

  Subscription* find(const Uid& uid);
  /// Null also if the subscription belongs to another worker of that child.
  Subscription* find_serial(std::uint64_t serial);
  /// The child is here, and is no passive instance of a durable one.
  const LocalChild* active_child(const Uid& uid) const;
  Subscription& add(const Uid& uid);
  Subscription& add_for(const LocalChild& child);
  void erase(Subscription& subscription);
  void enter(Subscription& subscription, SubscriberState next);
  void enter(Subscription& subscription, ReaderState worker) {
    enter(subscription, {worker, subscription.state.cursor});
  }
  void enter(Subscription& subscription, CursorState cursor) {
    enter(subscription, {subscription.state.worker, cursor});
  }
  /// No worker will get its publications.
  void abandon(Subscription& subscription, std::string_view name);
  void attach(Subscription& subscription, const LocalChild& child);
  bool has_subscribed(const Subscription& subscription) const;
  void end_inherited(Subscription& subscription, bool may_subscribe_later);
  void wake(const Subscription& subscription, Time at) { due_.emplace(at, subscription.key); }

  void take_offer(const Subscription& subscription);
  void hold(Subscription& subscription, const TopicLog::Item& publication);
  bool is_subscribed(const Subscription& subscription, std::string_view topic) const;
  void deliver(Subscription& subscription, const TopicLog::Item& publication);
  void drop(Subscription& subscription, const TopicMessage& publication);
  void lose(Subscription& subscription, const Missed& loss);
  void schedule_reports(Subscription& subscription);
  std::string name_of(const Uid& uid) const;

  void advance(Subscription& subscription);
  void resume(Subscription& subscription);
  void post_reports(Subscription& subscription);

  void await_cursor(Subscription& subscription, Duration patience);
  void give_up_waiting(Subscription& subscription);
  void adopt(Subscription& subscription, MovingCursor place);
  void complete_orders(Subscription& subscription, MovingCursor& place);
  void catch_up(Subscription& subscription);
  void depart(Subscription& subscription);
  void send_cursor(Subscription& subscription);
  void send_departed();
  void release_deferred();

  /// The old node sends the cursor before the child runs here, unless it is dead or has no subscription.
  static constexpr Duration kCursorPatience = std::chrono::seconds(1);
  static constexpr Duration kKept = std::chrono::minutes(1);

  Context& ctx_;
  const Membership& membership_;
  Supervisor& supervisor_;
  TopicTree& tree_;
  const TopicReceiver& receiver_;
  NodeLag& lag_;
  const TopicHistory& history_;
  LossMeter& meter_;
  CursorTransfers transfers_;
  HashMap<std::uint64_t, std::unique_ptr<Subscription>> subscriptions_{};  ///< by key
  std::set<std::uint64_t> not_live_{};  ///< only these can lack a worker, or be on their way to another node
  std::map<Uid, std::uint64_t> keys_{};
  std::uint64_t last_key_ = 0;
  std::set<std::pair<Time, std::uint64_t>> due_{};  ///< for advance(), which does no harm if nothing is due
  Round round_{};
  Fifo<std::uint64_t> to_catch_up_{};  ///< adopted when the share of the turn was spent
  // These cursors go on collecting until this node has caught up.
  Fifo<std::pair<Time, Uid>> deferred_{};
  std::set<Uid> deferred_uids_{};
  Time polled_{};
  Time announced_{};
  // A cursor is sent in the turn after the next, because messages may still come back until then.
  std::vector<Uid> leaving_{};
  std::vector<Uid> have_left_{};
};

}  // namespace processhub::protocol
