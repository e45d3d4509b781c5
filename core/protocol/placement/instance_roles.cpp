#include "core/protocol/placement/instance_roles.hpp"

#include <algorithm>

#include "core/base/mutation.hpp"
#include "core/protocol/placement/owners/owner_selector.hpp"

namespace processhub::protocol {

Role InstanceRoles::among(const Child& child, NodeId node, const SmallVector<NodeId, 2>& owners) const {
  asked_of_.assign(owners.begin(), owners.end());
  return strategy().role_of(node, key_of(child), asked_of_);
}

Role InstanceRoles::wanted(const Child& child, NodeId node) const {
  return among(child, node, child.owners());
}

Role InstanceRoles::at_start(const Child& child, const SmallVector<NodeId, 2>& owners) const {
  const auto role = among(child, ctx_.self(), owners);
  const bool waits =
      role == Role::active && one_active(child) && instances(child).active_elsewhere() != nullptr;
  return waits ? Role::passive : role;
}

bool InstanceRoles::has_passive(const Child& child) {
  const auto& entries = child.entries();
  return std::any_of(entries.begin(), entries.end(),
                     [](const Entry& e) { return e.listed() && e.role == Role::passive; });
}

/// The former owner whose instance this node replaces, if any. The next active instance replaces the active
/// one. Without a state to hand over, a source ends before its target starts, so released rows stay paired.
NodeId InstanceRoles::giver(const Child& child) const {
  if (const auto* active = predecessor(child)) return active->node;
  if (handover_.carries(child)) return handover_.is_heir(child.uid) ? NodeId() : source_of(sources(child));
  std::vector<NodeId> givers;
  std::vector<NodeId> takers;
  std::uint64_t before = 0;
  for (const auto& e : child.entries()) {
    if (child.has_owner(e.node) || !membership_.is_up(e.node)) continue;
    givers.push_back(e.node);
    before = std::max(before, e.epoch);
  }
  for (const auto owner : child.owners()) {
    const auto* e = child.entry_of(owner);
    if (e == nullptr || !e->listed() || e->epoch > before) takers.push_back(owner);
  }
  std::sort(givers.begin(), givers.end());
  std::sort(takers.begin(), takers.end());
  const auto at = std::find(takers.begin(), takers.end(), ctx_.self()) - takers.begin();
  return static_cast<std::size_t>(at) < givers.size() ? givers[static_cast<std::size_t>(at)] : NodeId();
}

/// A new owner that is to be active takes the active instance, so those two are no part of the other pairs.
SourceFacts InstanceRoles::sources(const Child& child) const {
  const auto* active = hand_over(child) ? instances(child).active_elsewhere() : nullptr;
  if (active != nullptr && child.has_owner(active->node)) active = nullptr;
  const Entry* promised = nullptr;
  SourceFacts f;
  for (const auto owner : child.owners()) {
    if (const auto* e = child.entry_of(owner); e != nullptr && e->listed()) continue;
    if (active != nullptr && owner != ctx_.self() && wanted(child, owner) == Role::active)
      promised = active;
    else if (owner < ctx_.self())
      ++f.rank;
  }
  for (const auto& e : child.entries()) {
    if (&e == promised || child.has_owner(e.node) || !e.listed() || !membership_.is_up(e.node)) continue;
    f.sources.push_back({e.node, e.runs()});
    const bool may_send = !e.runs() && moves_.has_asked(child.uid, e.node);
    if (handover_.holds(child.uid, e.node) || (may_send && !f.chosen)) f.chosen = e.node;
  }
  std::ranges::sort(f.sources, std::less(), &SourceFacts::Source::node);
  return f;
}

NodeId InstanceRoles::holder(const Child& child) const {
  NodeId from;
  if (replicated(child)) {
    from = giver(child);
    if (from && !child.entry_of(from)->listed()) return {};
  } else if (const auto* other = instances(child).other_lister()) {
    from = other->node;
  }
  return from && !handover_.holds(child.uid, from) ? from : NodeId();
}

const Entry* InstanceRoles::predecessor(const Child& child) const {
  if (!hand_over(child) || wanted(child, ctx_.self()) != Role::active) return nullptr;
  const auto* local = supervisor_.find(child.uid);
  const bool is_active = local != nullptr && !local->only_prepared && local->role == Role::active;
  return is_active ? nullptr : instances(child).active_elsewhere();
}

bool InstanceRoles::takes_role(const Child& child) const {
  const auto* active = hand_over(child) ? instances(child).active_elsewhere() : nullptr;
  return active != nullptr && handover_.holds(child.uid, active->node);
}

const Entry* InstanceRoles::beaten_by(const Child& child) const {
  const auto* local = supervisor_.find(child.uid);
  const auto* other = replicated(child) ? nullptr : instances(child).other_lister();
  if (other == nullptr || local == nullptr || mutated(Mutation::ignores_higher_generation)) return nullptr;
  return local->generation(ctx_.self()) < other->generation() ? other : nullptr;
}

bool InstanceRoles::is_needed(const Child& child, const LocalChild& local) const {
  const bool crashed = local.state == LocalState::backoff || local.state == LocalState::failed;
  return hand_over(child) && local.role == Role::active && !crashed && !is_outdated(child, local);
}

bool InstanceRoles::is_surplus(const Child& child) const {
  const auto* local = supervisor_.find(child.uid);
  if (!replicated(child) || local == nullptr) return false;
  if (is_needed(child, *local)) return false;
  const auto rows = instances(child);
  const bool active = one_active(child) && local->role == Role::active;
  if (!child.has_owner(ctx_.self()))
    return rows.all_owners_run() || (active && rows.active_elsewhere() != nullptr);
  // It would go on beside the one that counts: the owner starts again, as a passive one.
  return local->state == LocalState::frozen && is_outdated(child, *local);
}

bool InstanceRoles::is_outdated(const Child& child, const LocalChild& local) const {
  if (!one_active(child) || local.role != Role::active) return false;
  const auto* other = instances(child).active_elsewhere();
  return other != nullptr && local.generation(ctx_.self()) < other->generation();
}

/// An active one would be older.
bool InstanceRoles::has_successor(const Child& child) const {
  return std::any_of(child.owners().begin(), child.owners().end(), [&](NodeId owner) {
    const auto* e = child.entry_of(owner);
    return e != nullptr && e->state == InstanceState::running && e->role == Role::passive &&
           wanted(child, owner) == Role::active;
  });
}

bool InstanceRoles::goes_on_as_passive(const Child& child, const LocalChild& local, NodeId successor) const {
  if (!hand_over(child) || local.role != Role::active) return false;
  return child.has_owner(ctx_.self()) ||
         std::any_of(child.owners().begin(), child.owners().end(), [&](NodeId owner) {
           const auto* e = child.entry_of(owner);
           // An owner that is giving its instance away will need another.
           return owner != successor && (e == nullptr || !e->listed() || e->state == InstanceState::moving ||
                                         e->state == InstanceState::stopping);
         });
}

}  // namespace processhub::protocol
