// InstanceRoles: of a child that has several instances, which one is to be active, and who gives its instance
// to whom. Nobody waits for a co-owner: each owner starts an instance of its own.
#pragma once

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/handover/handover.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/placement/instances.hpp"
#include "core/protocol/placement/move_tracker.hpp"
#include "core/protocol/placement/next_step.hpp"
#include "core/protocol/registry/registry.hpp"
#include "processhub/strategy_catalog.hpp"

namespace processhub::protocol {

class InstanceRoles {
 public:
  InstanceRoles(Context& context, const Membership& membership, Supervisor& supervisor,
                const Handover& handover, const MoveTracker& moves, const StrategySet& strategies)
      : ctx_(context),
        membership_(membership),
        supervisor_(supervisor),
        handover_(handover),
        moves_(moves),
        strategies_(strategies) {}

  const Redundancy& strategy() const { return *strategies_.redundancy; }
  void set_replicas(std::size_t owners) { replicated_ = owners > 1 || !strategy().singleton(); }
  /// Another redundancy may want one instance of what has several here: the passive ones end as surplus ones.
  void on_strategy_changed() { had_several_ = had_several_ || replicated_; }
  bool replicated() const { return replicated_ || had_several_; }  ///< children may have several instances
  /// This one may. Of a durable child never more than one is active.
  bool replicated(const Child& child) const {
    return (replicated_ && (!child.durable() || strategy().one_active())) ||
           (had_several_ && has_passive(child));
  }
  bool one_active(const Child& child) const {
    return replicated(child) && (strategy().one_active() || child.durable());
  }
  /// Who becomes active gets the state of the one that was. That of a durable child is in the store.
  bool hand_over(const Child& child) const { return one_active(child) && handover_.carries(child); }

  Role wanted(const Child& child, NodeId node) const;
  /// What a new instance starts as. Beside an active one it waits as passive until that one has stepped back.
  Role at_start(const Child& child, const SmallVector<NodeId, 2>& owners) const;

  /// Who has to let it go before this node starts it; no node: nobody.
  NodeId holder(const Child& child) const;
  /// The active instance whose state and role this node is to get.
  const Entry* predecessor(const Child& child) const;
  /// The state that came is the active one's, and its role comes with it: whoever is to be active by now
  /// takes both from here.
  bool takes_role(const Child& child) const;
  /// The instance of a later activation on another node, which counts instead of ours.
  const Entry* beaten_by(const Child& child) const;

  // -- of the instance here
  /// It is the active one, and its state has yet to go to the one that is to be.
  bool is_needed(const Child& child, const LocalChild& local) const;
  /// It was to go to an owner, and is one more than there have to be.
  bool is_surplus(const Child& child) const;
  /// After a cut, or a sleep, there are several active ones. The latest one counts: the others step back.
  bool is_outdated(const Child& child, const LocalChild& local) const;
  /// The one that is to be active is there, and does not wait for the state of this one.
  bool has_successor(const Child& child) const;
  /// It gives its state and role to `successor`: it is an owner's, or another owner has yet to get one from
  /// here.
  bool goes_on_as_passive(const Child& child, const LocalChild& local, NodeId successor) const;

 private:
  Role among(const Child& child, NodeId node, const SmallVector<NodeId, 2>& owners) const;
  NodeId giver(const Child& child) const;
  SourceFacts sources(const Child& child) const;
  static bool has_passive(const Child& child);
  Instances instances(const Child& child) const { return {child, ctx_.self(), membership_}; }

  Context& ctx_;
  const Membership& membership_;
  Supervisor& supervisor_;
  const Handover& handover_;
  const MoveTracker& moves_;
  const StrategySet& strategies_;
  mutable std::vector<NodeId> asked_of_{};  ///< as the strategy takes owners
  bool replicated_ = false;
  bool had_several_ = false;  ///< before the options changed
};

}  // namespace processhub::protocol
