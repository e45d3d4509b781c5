// Placement: the reconciler. It compares what should run where (owners of every live spec under the current
// view) with what does run (the tables), and issues the difference as small steps that are safe to repeat:
// start here, ask for a child, stop here, release. Nothing else starts or moves a child. next_step.hpp has
// the decisions.
#pragma once

#include <cstdint>
#include <vector>

#include "core/protocol/placement/child_queue.hpp"
#include "core/protocol/placement/conflicts.hpp"
#include "core/protocol/placement/move_tracker.hpp"
#include "core/protocol/placement/placement_facts.hpp"
#include "core/protocol/placement/rebalancer.hpp"

namespace processhub::protocol {

class Placement final : private ReservationEvents {
 public:
  Placement(Context& context, Registry& registry, Links& links, Membership& membership,
            RegistrySync& registry_sync, Supervisor& supervisor, const Quorum& quorum, Handover& handover,
            Balancer& balancer, OwnerSelector& owners, StrategySet& strategies, PlacementEvents& events);

  void rebalance();

  /// The owners are to be found again.
  void on_view_changed();
  /// The new distribution is given all children.
  void on_new_distribution();
  /// All owners are to be found by other rules.
  void on_strategies_changed();
  /// Looks at the view if it has changed since: once a turn, however many members came and went in it.
  bool look();
  void on_spec_added(Child& child);
  /// Its spec is about to go.
  void on_child_going(const Child& child) {
    conflicts_.on_child_going(child);
    feed(child, ChildEvent::removed);
  }
  /// Why the worker of a child that is removed stops.
  StopReason stop_reason(const Uid& uid) const { return conflicts_.stop_reason(uid); }
  /// It starts here with what it brings.
  void bring(const Uid& uid, const event::Brought& brought) { supervisor_.bring(uid, brought); }
  /// Stopped by hand: for good, on all nodes.
  void remove(Child& child, Removal cause) { events_.remove_child(child, cause); }
  void enqueue(Child& child);
  /// Something children wait for may have come true (agreement, a complete table).
  void recheck();
  void on_session_end(NodeId peer);
  void on_started(const LocalChild& local);
  /// A move from here came to nothing.
  void on_stays(const Uid& uid) { news_.stays(uid); }
  /// Its worker on this node is gone; `live`: the child is not.
  void on_ended(const Uid& uid, const std::string& id, bool live) {
    deferrals_.forget(uid);
    conflicts_.forget(uid);
    news_.ended(uid, id, live);
  }
  void on(NodeId from, const Reserve& reserve);
  void on(NodeId from, const ReserveReply& reply) { reservations_.on(from, reply); }
  void on(NodeId from, const MoveRequest& request);
  void on(NodeId from, const CopyClaims& m) { judge_again(conflicts_.on(from, m)); }
  void on(NodeId from, const CopyVerdicts& m) { judge_again(conflicts_.on(from, m)); }
  void on(const event::MoveConsent& answer);

  /// Every child is judged again.
  void reconsider_all();
  /// While false nothing starts, stops or moves (a node that was paused and does not know what it may run, or
  /// is no part of a quorum).
  void set_active(bool active);
  /// While held, children stay where they are, and those of lost nodes wait; what somebody asked for by
  /// hand (a migration, a drain, a leave) goes on.
  void hold_moves(bool held);

  /// A slice of reconciliation; true if more is to do.
  bool work(std::size_t budget);
  /// Requests that were collected in this turn.
  void flush();
  void tick();
  Time next_deadline() const;
  bool busy() const {
    return search_.running() || reservations_.has_work() || (facts_.active() && !queue_.empty());
  }
  bool has_work() const {
    return search_.has_work() || reservations_.has_work() || may_answer_early() ||
           (facts_.active() && !queue_.empty());
  }
  bool replicated() const { return roles_.replicated(); }  ///< a child may have several instances
  std::size_t waiting() const { return queue_.waiting() + moves_.held_up(); }
  std::size_t moves() const { return moves_.size(); }  ///< asked for by this node
  bool settled() const { return facts_.settled(); }
  PlacementFacts& facts() { return facts_; }
  const PlacementFacts& facts() const { return facts_; }
  /// Children that this node has asked for, and whose handover has not begun.
  void list_moves(std::vector<MoveInfo>& out) const;
  MoveTotals move_totals() const { return moves_.totals(); }

 private:
  Instances instances(const Child& child) const { return {child, ctx_.self(), membership_}; }
  void feed(const Child& child, ChildEvent event);
  void recompute(Child& child);
  void on_owners_found();
  void wait(Child& child) { queue_.wait(child, ctx_.now); }
  void judge_due(std::size_t budget);

  // -- one child: its next step
  void evaluate(Child& child);
  void evaluate_activation(Child& child, LocalChild* local);
  Step judge(const Child& child, LocalChild& local);
  void carry_out(const Step& step, Child& child);
  void await_role(Child& child);
  void stop(const Child& child, const Step& step);
  void show(const Child& child, InstanceState state, std::uint64_t epoch, std::uint32_t restarts = 0);
  void ask_for(Child& child, NodeId from);

  // -- two copies of a child
  bool resolve_conflict(Child& child);
  bool contest(Child& child, const Child& higher);
  bool give_way(Child& child, const Child& winner);
  void meet_later_generation(Child& child, LocalChild& local, const Step& step);
  void judge_again(const std::vector<Uid>& uids);

  // -- moves
  bool is_deferred(LocalChild& local, NodeId to);
  void end_move(const Uid& uid);
  void ask_for_next(std::size_t most = 1);
  bool may_answer_early() const { return !early_.empty() && facts_.knows_owners(); }
  void answer_early(std::size_t budget);

  // -- reservations
  bool must_ask_all(const Child& child) const override;
  NodeId must_ask(const Child& child) const override;
  void on_reserved(ReservedBatch& batch) override;
  void on_not_reserved(Child& child) override { wait(child); }
  void announce_takeovers(const ReservedBatch& batch);
  void use(Child& child, std::uint64_t epoch, bool good);
  void promote(const Child& child, std::uint64_t epoch);
  void start_reserved(Child& child, std::uint64_t epoch);
  void note_arrival(const Child& child, StartReason reason);

  Context& ctx_;
  Registry& registry_;
  Links& links_;
  Membership& membership_;
  RegistrySync& registry_sync_;
  Supervisor& supervisor_;
  Handover& handover_;
  OwnerSelector& owners_;
  PlacementEvents& events_;
  MoveTracker moves_;
  InstanceRoles roles_;
  MoveDeferrals deferrals_;
  Conflicts conflicts_;
  TableCheck table_check_;
  Reservations reservations_;
  Rebalancer rebalancer_;
  MoveNews news_{};
  OwnerSearch search_;
  ChildQueue queue_{};
  EarlyRequests early_{};
  PlacementFacts facts_;
};

}  // namespace processhub::protocol
