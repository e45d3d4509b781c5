// Instances: what the tables say of one child, as this node sees them. It decides nothing.
#pragma once

#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

class Instances {
 public:
  Instances(const Child& child, NodeId self, const Membership& membership)
      : child_(child), self_(self), membership_(membership) {}

  const Entry* own() const { return child_.entry_of(self_); }
  /// Of those that living others list, the latest one.
  const Entry* other_lister() const;
  /// The latest active one on another living node: after a cut there may be several.
  const Entry* active_elsewhere() const;
  bool run_elsewhere() const;
  bool all_owners_run() const;
  /// One that has never run it: it may wait for others.
  bool awaits_an_owner() const;
  /// A first node that has neither listed nor released the child counts as running it.
  bool first_unresolved() const;

  /// Which other node ran it last, as far as is known.
  NodeId last_runner() const;
  bool ran_here_last() const;
  bool ended_with_node(const Entry& entry) const;
  /// Why it starts on this node, if this node has not asked another one for it.
  StartReason start_reason() const;
  /// Its last active instance has ended with its node, or no row shows how it has ended.
  bool may_have_crashed() const;
  /// Its last node is lost, so no single node is sure to know its highest epoch.
  bool lacks_witness() const;
  /// It ran here and went on to another node than `asker`, which runs it. (Others may only be late to hear
  /// that it ended there.)
  bool went_on_without(NodeId asker) const;
  /// Some other instance, on a living node or not, is of a later generation.
  bool outlive(const Generation& generation) const;

  /// A node that is drained, or leaves, has an instance to give, or has just released the latest one.
  bool comes_from_leaver() const;

  /// A temporary child is only started again where a node let it go, which may have left since.
  bool temporary_lost() const;

 private:
  /// That node is gone, and has not said that it leaves.
  bool is_lost(NodeId node) const { return !membership_.is_up(node) && !membership_.said_leave(node); }
  bool first_nodes_left() const;

  const Child& child_;
  NodeId self_;
  const Membership& membership_;
};

}  // namespace processhub::protocol
