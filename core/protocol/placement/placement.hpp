// Placement: the reconciler. It compares what should run where (owners of every live spec under the current
// view) with what does run (the tables), and issues the difference as small steps that are safe to repeat:
// start here, ask for a child, stop here, release. Nothing else starts or moves a child. next_step.hpp has
// the decisions.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/handover/handover.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/placement/child_queue.hpp"
#include "core/protocol/placement/early_requests.hpp"
#include "core/protocol/placement/instance_roles.hpp"
#include "core/protocol/placement/instances.hpp"
#include "core/protocol/placement/move_news.hpp"
#include "core/protocol/placement/move_tracker.hpp"
#include "core/protocol/placement/next_step.hpp"
#include "core/protocol/placement/owner_search.hpp"
#include "core/protocol/placement/owners/owner_selector.hpp"
#include "core/protocol/placement/rebalancer.hpp"
#include "core/protocol/placement/reservations.hpp"
#include "core/protocol/quorum/quorum.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"
#include "core/protocol/report.hpp"
#include "processhub/strategy_catalog.hpp"

namespace processhub::protocol {

class PlacementEvents {
 public:
  virtual ~PlacementEvents() = default;
  virtual void on_redistribution_begin() = 0;
  virtual void on_redistribution_end() = 0;
  virtual void remove_child(Child& child) = 0;  ///< for good, told to everybody
  /// Its node is gone, and it starts here anew.
  virtual void on_taken_over(const Child& child) = 0;
  /// Of two durable ones of one id the store has one, or will have.
  virtual void on_durable_rivals(const Child& winner, const Child& loser) = 0;
  /// Of a durable child: it runs on a node that lives, and that this one cannot see.
  virtual bool runs_out_of_sight(const Child& child) const = 0;
  /// It could not start here, and who asked for it is gone.
  virtual void on_failure_unheard(const LocalChild& child) = 0;
};

class Placement final : private ReservationEvents {
 public:
  Placement(Context& context, Registry& registry, Links& links, Membership& membership,
            RegistrySync& registry_sync, Supervisor& supervisor, const Quorum& quorum, Handover& handover,
            Balancer& balancer, OwnerSelector& owners, StrategySet& strategies, PlacementEvents& events);

  void rebalance();

  /// The owners are to be found again.
  void on_view_changed();
  /// It hears of all children.
  void on_new_distribution();
  /// All owners are to be found by other rules.
  void on_strategies_changed();
  /// Looks at the view if it has changed since: once a turn, however many members came and went in it.
  bool look();
  void on_spec_added(Child& child);
  /// Its spec is about to go.
  void on_child_going(const Child& child) { feed(child, ChildEvent::removed); }
  /// It starts here with what it brings.
  void bring(const Uid& uid, const event::Brought& brought) { supervisor_.bring(uid, brought); }
  /// Stopped by hand: for good, told to everybody.
  void remove(Child& child) { events_.remove_child(child); }
  void enqueue(Child& child);
  /// Something children wait for may have come true (agreement, a complete table).
  void recheck();
  void on_session_end(NodeId peer);
  void on_started(const LocalChild& local);
  /// A move from here came to nothing.
  void on_stays(const Uid& uid) { news_.stays(uid); }
  bool may_stay(const Uid& uid) const;
  bool may_go_on(const Uid& uid) const;
  /// Its worker on this node is gone; `live`: the child is not.
  void on_ended(const Uid& uid, const std::string& id, bool live) { news_.ended(uid, id, live); }
  void on(NodeId from, const Reserve& reserve);
  void on(NodeId from, const ReserveReply& reply) { reservations_.on(from, reply); }
  void on(NodeId from, const MoveRequest& request);

  /// Every child is judged again.
  void reconsider_all();
  /// While false nothing starts, stops or moves (a node that was away and does not know what it may run, or
  /// is no part of a quorum).
  void set_active(bool active);
  /// While held, children stay where they are, and those of lost nodes wait; what somebody asked for by
  /// hand (a migration, a drain, a leave) goes on.
  void hold_moves(bool held);
  /// This node keeps what nobody can take, though it gives its children away.
  void keep_without_heir(bool keep) { keeps_without_heir_ = keep; }
  /// Why this node does not start a child that it owns; empty: it runs here, or it is not decided here.
  std::string why_waiting(const Child& child) const;
  /// Why no node runs it now or will, unless one joins or comes back; empty: one does, is about to, or it is
  /// not certain.
  std::string why_nowhere(const Child& child) const;

  /// A slice of reconciliation; true if more is to do.
  bool work(std::size_t budget);
  /// Requests that were collected in this turn.
  void flush();
  void tick();
  Time next_deadline() const;
  bool busy() const { return search_.running() || reservations_.has_work() || (active_ && !queue_.empty()); }
  bool has_work() const {
    return search_.has_work() || reservations_.has_work() || may_answer_early() ||
           (active_ && !queue_.empty());
  }
  bool replicated() const { return roles_.replicated(); }  ///< a child may have several instances
  std::size_t waiting() const { return queue_.waiting() + moves_.held_up(); }
  std::size_t moves() const { return moves_.size(); }  ///< asked for by this node
  bool settled() const;  ///< agreed, every table is current, and nobody out of reach may still run something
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

  // -- one child: the facts, the step, and what it does
  void evaluate(Child& child);
  Step judge(const Child& child, LocalChild& local);
  RunningFacts running_facts(const Child& child, const LocalChild& local) const;
  ReplicaFacts replica_facts(const Child& child, const LocalChild& local) const;
  FrozenFacts frozen_facts(const Child& child, const LocalChild& local);
  PreparedFacts prepared_facts(const Child& child, const LocalChild& local) const;
  MissingFacts missing_facts(const Child& child) const;
  ForeignFacts foreign_facts(const Child& child) const;
  ReservedFacts reserved_facts(const Child& child, std::uint64_t epoch);
  bool is_held(const Child& child, const Entry* other) const;
  bool resolve_conflict(Child& child);
  void carry_out(const Step& step, Child& child);
  void stop(const Child& child, const Step& step);
  void show(const Child& child, InstanceState state, std::uint64_t epoch, std::uint32_t restarts = 0);
  void ask_for(Child& child, NodeId from);
  bool hands_over(const Child& child) const;
  void ask_for_last_words(const Child& child);
  bool heard_last_words(const Child& child) const;
  std::vector<NodeId> lost_runners(const Child& child) const;

  // -- moves
  void end_move(const Uid& uid);
  void ask_for_next(std::size_t most = 1);
  bool knows_owners() const { return !search_.running() && membership_.agreed(); }
  bool may_answer_early() const { return !early_.empty() && knows_owners(); }
  void answer_early(std::size_t budget);
  bool is_wanted_by(const Child& child, NodeId node) const;
  bool still_here(const Child& child, NodeId to) const;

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
  const Quorum& quorum_;
  Handover& handover_;
  OwnerSelector& owners_;
  PlacementEvents& events_;
  InstanceRoles roles_;
  MoveTracker moves_;
  Reservations reservations_;
  Rebalancer rebalancer_;
  MoveNews news_{};
  OwnerSearch search_;
  ChildQueue queue_{};
  bool active_ = true;
  bool moves_held_ = false;
  bool keeps_without_heir_ = false;
  std::set<NodeId> asked_after_{};  ///< nodes that are gone, under this view
  EarlyRequests early_{};
};

}  // namespace processhub::protocol
