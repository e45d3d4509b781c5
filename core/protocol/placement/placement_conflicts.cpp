// What Placement does when two copies of a child meet. Conflicts decides which one stays.
#include "core/base/mutation.hpp"
#include "core/protocol/placement/placement.hpp"

namespace processhub::protocol {

/// Of a child that may be one of several starts of its id. True: nothing else is to be done for it now.
bool Placement::resolve_conflict(Child& child) {
  if (const auto* rival = conflicts_.yields_to(child))
    return conflicts_.note_rivals(child, *rival), give_way(child, *rival);
  if (!child.loses || mutated(Mutation::loser_stays)) return false;
  const auto* higher = registry_.winner(child.spec->spec.id);
  PH_CHECK(higher != nullptr && higher != &child);
  if (higher->is_entity()) return false;  // a child's id is no entity's: the activation ends
  if (child.durable() && higher->durable()) {
    events_.on_durable_rivals(*higher, child);
    return false;
  }
  // The other may have been stopped before this child was started. Removals come last in a snapshot.
  if (!membership_.joined() || registry_sync_.is_pulling() ||
      (child.heard_late && !registry_sync_.tables_current()))
    return wait(child), true;
  conflicts_.note_rivals(child, *higher);
  if (!higher->durable() && conflicts_.all_take_claims()) return contest(child, *higher);
  registry_.remove_spec(child.uid);  // every node that knows both decides alike
  return true;
}

/// Only the node that runs the lower start knows whether it has worked, so the others wait.
bool Placement::contest(Child& child, const Child& higher) {
  const auto* local = supervisor_.find(child.uid);
  const auto* own = conflicts_.speaker(child);
  const auto* other = conflicts_.speaker(higher);
  if (own == nullptr) {
    const bool is_first_here =
        child.entries().empty() && std::ranges::count(child.spec->first, ctx_.self()) != 0;
    // Other nodes may see it neither at the source nor at the target of a move.
    const bool is_due_here = local == nullptr && (child.owners().empty() || child.has_owner(ctx_.self()));
    if (is_first_here || (is_due_here && settled() && !instances(child).first_unresolved()))
      return registry_sync_.remove_spec(child.uid, Removal::lost_conflict), true;
  } else if (own->node == ctx_.self() && !handover_.is_committed(child.uid)) {
    if (local == nullptr || !local->has_worked()) return give_way(child, higher);
    if (other != nullptr && conflicts_.loses(*local, higher.uid, *other)) return give_way(child, higher);
    if (other == nullptr && settled() && !instances(higher).first_unresolved())
      registry_sync_.remove_spec(higher.uid, Removal::lost_conflict);
  }
  wait(child);
  return local == nullptr;
}

/// The start is removed, after the other has got the state of its work.
bool Placement::give_way(Child& child, const Child& winner) {
  const auto* local = supervisor_.find(child.uid);
  const auto* there = conflicts_.speaker(winner);
  const bool has_state = local != nullptr && local->has_worked() && there != nullptr &&
                         winner.spec->spec.kind->type == child.spec->spec.kind->type;
  if (has_state && handover_.merge_into(*local, there->node, winner.uid)) return wait(child), true;
  registry_sync_.remove_spec(child.uid, Removal::lost_conflict);
  return true;
}

/// Another node runs a later generation. With a quorum, that node may rely on being the only one.
void Placement::meet_later_generation(Child& child, LocalChild& local, const Step& step) {
  const bool may_claim = !facts_.has_quorum_rule() && !local.durable() && !handover_.is_committed(child.uid);
  if (may_claim && !conflicts_.loses(local, child.uid, *child.entry_of(step.node))) return wait(child);
  const bool is_unused = conflicts_.has_yielded(child.uid) && !local.has_worked();
  if (is_unused || !handover_.merge_into(local, step.node, {})) stop(child, step);
}

void Placement::judge_again(const std::vector<Uid>& uids) {
  for (const auto& uid : uids)
    if (auto* child = registry_.find(uid)) enqueue(*child);
}

}  // namespace processhub::protocol
