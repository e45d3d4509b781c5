// PlacementFacts: collects what this node knows about one child into the facts that next_step.hpp decides by,
// and explains them to operators. It owns the switches that restrict placement. Loop thread.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/handover/handover.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/placement/instance_roles.hpp"
#include "core/protocol/placement/instances.hpp"
#include "core/protocol/placement/move_deferrals.hpp"
#include "core/protocol/placement/next_step.hpp"
#include "core/protocol/placement/owner_search.hpp"
#include "core/protocol/placement/owners/owner_selector.hpp"
#include "core/protocol/placement/owners/partition_owners.hpp"
#include "core/protocol/placement/reservations.hpp"
#include "core/protocol/placement/table_check.hpp"
#include "core/protocol/quorum/quorum.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"

namespace processhub::protocol {

class PlacementEvents {
 public:
  virtual ~PlacementEvents() = default;
  virtual void on_redistribution_begin() = 0;
  virtual void on_redistribution_end() = 0;
  virtual void remove_child(Child& child, Removal cause) = 0;  ///< for good, on all nodes
  /// This node runs its next active instance, or removes it instead. False: the loss has ended its family,
  /// and the child with it.
  virtual bool on_becoming_active(const Child& child, bool has_crashed) = 0;
  /// Of two durable ones of one id the store has one, or will have.
  virtual void on_durable_rivals(const Child& winner, const Child& loser) = 0;
  /// Of a durable child: it runs on a node that lives, and that this one cannot see.
  virtual bool runs_out_of_sight(const Child& child) const = 0;
  /// It is removed, but its worker stops only when the store has erased it, and its children have stopped.
  virtual bool delays_stop(LocalChild& child) = 0;
  /// After its crash. Its next worker on another node would find those children, and take them for alive.
  virtual bool stops_dependents_of(const std::string& parent) const = 0;
  /// It could not start here, and who asked for it is gone.
  virtual void on_failure_unheard(const LocalChild& child) = 0;
};

class PlacementFacts {
 public:
  PlacementFacts(Context& context, Registry& registry, const Links& links, Membership& membership,
                 RegistrySync& registry_sync, Supervisor& supervisor, const Quorum& quorum,
                 Handover& handover, const OwnerSelector& owners, const InstanceRoles& roles,
                 const Reservations& reservations, const OwnerSearch& search, const MoveDeferrals& deferrals,
                 const TableCheck& table_check, const PlacementEvents& events)
      : ctx_(context),
        registry_(registry),
        links_(links),
        membership_(membership),
        registry_sync_(registry_sync),
        supervisor_(supervisor),
        quorum_(quorum),
        handover_(handover),
        owners_(owners),
        roles_(roles),
        reservations_(reservations),
        search_(search),
        deferrals_(deferrals),
        table_check_(table_check),
        events_(events) {}

  // -- switches; see the functions of Placement that set them
  bool active() const { return active_; }
  void set_active(bool active) { active_ = active; }
  bool moves_held() const { return moves_held_; }
  void hold_moves(bool held) { moves_held_ = held; }
  /// This node keeps the children that no other node can take, although it is draining.
  void keep_without_heir(bool keep) { keeps_without_heir_ = keep; }

  // -- the cluster
  bool knows_owners() const { return !search_.running() && membership_.agreed(); }
  /// This node is leaving, and not merely drained.
  bool exits() const { return membership_.status() == MemberStatus::leaving && !keeps_without_heir_; }
  /// The view is agreed, every table is current, and no unreachable node may still run a child.
  bool settled() const;
  bool has_quorum_rule() const { return quorum_.asked_for(); }

  // -- one child
  RunningFacts running(const Child& child, const LocalChild& local) const;
  FrozenFacts frozen(const Child& child, const LocalChild& local) const;
  PreparedFacts prepared(const Child& child, const LocalChild& local) const;
  MissingFacts missing(const Child& child) const;
  ForeignFacts foreign(const Child& child) const;
  ReservedFacts reserved(const Child& child, std::uint64_t epoch) const;
  /// The state of a durable child is in the store, so it is never handed over.
  bool hands_over(const Child& child) const { return handover_.carries(child); }
  /// It cannot start here because this node has withdrawn its type, and it has no state that a stop would
  /// lose.
  bool lacks_host(const LocalChild& local) const;
  bool is_wanted_by(const Child& child, NodeId node) const;
  bool still_here(const Child& child, NodeId to) const;
  bool may_stay(const Uid& uid) const;
  bool may_go_on(const Uid& uid) const;
  /// Why this node does not start a child that it owns; empty: it runs here, or it is not decided here.
  std::string why_waiting(const Child& child) const;
  /// Why no node runs it now or will, unless one joins or comes back; empty: one does, is about to, or it is
  /// not certain.
  std::string why_nowhere(const Child& child) const;

  // -- the last rows of lost nodes
  void ask_for_last_words(const Child& child);
  void on_new_view() { asked_after_.clear(); }
  PartitionOwners& partitions() { return partitions_; }
  const PartitionOwners& partitions() const { return partitions_; }

 private:
  Instances instances(const Child& child) const { return {child, ctx_.self(), membership_}; }
  ReplicaFacts replica(const Child& child, const LocalChild& local) const;
  bool is_checked(const Child& child) const;
  bool is_held(const Child& child) const;
  NodeId awaited_restart(const Child& child) const;
  bool is_given_up(NodeId lost) const;
  bool is_gone_for_good(const Child& child) const;
  bool heard_last_words(const Child& child) const;
  std::vector<NodeId> lost_runners(const Child& child) const;

  Context& ctx_;
  Registry& registry_;
  const Links& links_;
  Membership& membership_;
  RegistrySync& registry_sync_;
  Supervisor& supervisor_;
  const Quorum& quorum_;
  Handover& handover_;
  const OwnerSelector& owners_;
  const InstanceRoles& roles_;
  const Reservations& reservations_;
  const OwnerSearch& search_;
  const MoveDeferrals& deferrals_;
  const TableCheck& table_check_;
  const PlacementEvents& events_;
  bool active_ = true;
  bool moves_held_ = false;
  bool keeps_without_heir_ = false;
  std::set<NodeId> asked_after_{};  ///< lost nodes whose rows were requested under this view
  PartitionOwners partitions_{ctx_, membership_};
};

}  // namespace processhub::protocol
