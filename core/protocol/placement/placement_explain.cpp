// Why a child does not run, as people are told.
#include <algorithm>

#include "core/protocol/placement/placement.hpp"

namespace processhub::protocol {

std::string Placement::why_waiting(const Child& child) const {
  const bool belongs_here = child.has_owner(ctx_.self());
  if (const auto* local = supervisor_.find(child.uid)) return handover_.why_stuck(*local, belongs_here);
  if (!belongs_here) return {};
  if (child.value->quarantined()) return "it is quarantined until it is restarted or stopped";
  if (child.value->failed) return "it failed, and is not started until somebody says so";
  if (!active_) return "this node may run nothing now: no quorum, or it was away";
  if (!membership_.joined()) return "this node has not joined yet";
  if (!membership_.agreed()) return "the nodes do not agree yet on who is there";
  if (!settled()) return "what other nodes run is not known yet";
  const auto* other = instances(child).other_lister();
  if (is_held(child, other)) return "redistribution is frozen";
  if (events_.runs_out_of_sight(child)) return "a node that is no member here has claimed it in the store";
  if (reservations_.contains(child.uid)) return "a generation is being reserved";
  if (other != nullptr) return "it is asked for from " + std::string(other->node.name());
  if (instances(child).first_unresolved())
    return "a node that was to start it has not said what became of it";
  return "its turn comes";
}

std::string Placement::why_nowhere(const Child& child) const {
  if (!active_ || moves_held_ || !settled() || supervisor_.find(child.uid) != nullptr) return {};
  const auto runs = [&](const Entry& e) { return e.listed() && membership_.is_up(e.node); };
  if (std::any_of(child.entries().begin(), child.entries().end(), runs)) return {};
  if (!owners_.has_eligible()) return {};  // all join, or leave
  if (child.owners().empty()) return owners_.nobody_has(*child.spec->spec.kind);
  // A node that is only out of reach may come back, with the child.
  const auto ended = [&](NodeId node) { return membership_.has_left(node) || links_.refused(node); };
  const auto over = [&](const Entry& e) { return !e.listed() || ended(e.node); };
  const auto& first = child.spec->first;
  const bool lost = child.entries().empty()
                        ? std::all_of(first.begin(), first.end(), ended)
                        : std::all_of(child.entries().begin(), child.entries().end(), over);
  return lost && instances(child).temporary_lost() ? "its node is gone, and it is temporary" : std::string();
}

}  // namespace processhub::protocol
