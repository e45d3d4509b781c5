#include "core/protocol/placement/placement_facts.hpp"

#include <algorithm>

#include "core/base/mutation.hpp"

namespace processhub::protocol {

RunningFacts PlacementFacts::running(const Child& child, const LocalChild& local) const {
  const auto rows = instances(child);
  const auto* winner = roles_.beaten_by(child);
  const bool one_with_quorum = !roles_.replicated(child) && quorum_.asked_for();
  RunningFacts f;
  f.here = local.state;
  f.owned = child.has_owner(ctx_.self());
  f.has_owners = !child.owners().empty();
  f.winner = winner != nullptr ? winner->node : NodeId();
  f.outlived = one_with_quorum && !mutated(Mutation::ignores_higher_generation) &&
               rows.outlive(local.generation(ctx_.self()));
  f.marked_failed = child.value->failed;
  if (local.unstarted && child.value->version == 0) {  // once it was marked, it has failed as any other
    const auto origin = child.uid.origin;
    f.unstarted = true;
    f.runs_elsewhere = roles_.replicated(child) && rows.run_elsewhere();
    f.starter = origin == ctx_.self()       ? RunningFacts::here_too
                : membership_.is_up(origin) ? RunningFacts::there
                                            : RunningFacts::gone;
  }
  f.lacks_host = lacks_host(local) && !moves_held();
  f.has_unused_state = supervisor_.has_unused_state(local) && hands_over(child);
  f.leaving = exits();
  f.newcomer_expected = f.leaving && !f.has_owners && membership_.newcomer_expected();
  if (roles_.replicated(child) && f.has_owners) f.replica = replica(child, local);
  return f;
}

bool PlacementFacts::lacks_host(const LocalChild& local) const {
  if (local.state != LocalState::starting || !owners_.has_withdrawn(ctx_.self(), *local.spec->spec.kind))
    return false;
  return local.reason != RunReason::move || local.is_entity() || !hands_over(*registry_.find(local.uid));
}

ReplicaFacts PlacementFacts::replica(const Child& child, const LocalChild& local) const {
  const auto rows = instances(child);
  const auto* active = rows.active_elsewhere();
  ReplicaFacts f;
  f.owned = child.has_owner(ctx_.self());
  f.all_owners_run = rows.all_owners_run();
  f.needed = roles_.is_needed(child, local);
  f.outdated = roles_.is_outdated(child, local);
  f.busy = local.state != LocalState::running || local.demoting || reservations_.contains(child.uid) ||
           supervisor_.is_prepared(child.uid);
  f.role = local.role;
  f.wanted = roles_.wanted(child, ctx_.self());
  f.active = active != nullptr ? active->node : NodeId();
  f.state_here = active != nullptr && handover_.holds(child.uid, active->node);
  f.hands_over = roles_.hand_over(child);
  f.has_successor = f.wanted != Role::active && roles_.has_successor(child);
  f.first_unresolved = rows.first_unresolved();
  f.settled = settled();
  f.checked = is_checked(child);
  return f;
}

FrozenFacts PlacementFacts::frozen(const Child& child, const LocalChild& local) const {
  const auto* winner = roles_.beaten_by(child);
  const auto to = handover_.goes_to(child.uid);
  FrozenFacts f;
  f.goes_on = roles_.goes_on_as_passive(child, local, to);
  f.fate = handover_.fate(child, winner != nullptr, f.goes_on);
  f.uncommitted = handover_.is_lost(child.uid, to);
  f.surplus = roles_.is_surplus(child);
  if (winner != nullptr && handover_.is_lost(child.uid, winner->node)) f.winner = winner->node;
  f.reserving = reservations_.contains(child.uid);
  f.settled = settled();
  f.checked = is_checked(child);
  return f;
}

PreparedFacts PlacementFacts::prepared(const Child& child, const LocalChild& local) const {
  const bool beside = roles_.one_active(child) && local.role == Role::active &&
                      instances(child).active_elsewhere() != nullptr;
  PreparedFacts f;
  f.source_gone = handover_.is_heir(child.uid);
  f.may_run = child.has_owner(ctx_.self()) && !roles_.holder(child) && child.highest_epoch() <= local.epoch &&
              !beside;
  f.settled = settled() && active_;
  return f;
}

MissingFacts PlacementFacts::missing(const Child& child) const {
  const auto rows = instances(child);
  const auto* own = rows.own();
  const auto* other = rows.other_lister();
  const auto& first = child.spec->first;
  // Its co-owners are first nodes, too.
  const bool unseen =
      own == nullptr && child.highest_epoch() <= 1 && (roles_.replicated(child) || other == nullptr);
  MissingFacts f;
  f.may_act = !reservations_.contains(child.uid) && membership_.joined();
  f.marked_failed = child.value->failed;
  f.shown_failed = own != nullptr && own->state == InstanceState::failed;
  f.first_here = unseen && std::find(first.begin(), first.end(), ctx_.self()) != first.end();
  f.heard_late = child.heard_late;
  f.settled = settled();
  if (!f.may_act || f.marked_failed || f.first_here || !f.settled) return f;  // the rest does not count
  f.replicated = roles_.replicated(child);
  f.held = is_held(child) || events_.runs_out_of_sight(child);
  if (!f.replicated && mutated(Mutation::starts_without_release)) other = nullptr;
  if (f.replicated || other != nullptr) f.holder = roles_.holder(child);
  f.role_goes_first = f.replicated && f.holder && roles_.hand_over(child) &&
                      child.entry_of(f.holder)->role == Role::active && roles_.predecessor(child) == nullptr;
  f.first_unresolved = rows.first_unresolved();
  f.lost = other == nullptr && rows.temporary_lost();
  f.gone_for_good = f.lost && is_gone_for_good(child);
  // A newcomer lacks the table of a node that has left during its join. For a parent, an outdated row would
  // end children.
  f.may_lack_rows = membership_.up_count() > 1 &&
                    (child.entries().empty() ||
                     (registry_.parents().contains(child.spec->spec.id) && rows.may_have_crashed()));
  f.heard_all = !(f.gone_for_good || f.may_lack_rows) || heard_last_words(child);
  f.checked = is_checked(child) || handover_.has_begun(child.uid);
  return f;
}

bool PlacementFacts::is_checked(const Child& child) const {
  return !roles_.replicated(child) || !hands_over(child) || table_check_.is_done(child.uid);
}

/// A silent node may be across a network partition. So it gets some time, and the smaller side never decides.
bool PlacementFacts::is_given_up(NodeId lost) const {
  const auto has_ended = [this](NodeId node) {
    return membership_.has_left(node) || membership_.absences().is_gone(node) || links_.refused(node);
  };
  if (has_ended(lost)) return true;
  const auto& members = membership_.members();
  const auto found = members.find(lost);
  const auto since = found != members.end() ? std::max(found->second.down_since, ctx_.began) : ctx_.began;
  const Duration patience = ctx_.config.purge_interval;
  if (ctx_.now < since + patience) return false;
  std::size_t lost_with_it = 0;
  for (const auto& [node, member] : members) {
    // The nodes of a partition that heals return one after the other.
    if (is_up(member) && ctx_.now < member.up_since + patience) return false;
    if (member.liveness == Liveness::down && !has_ended(node) && member.down_since + patience > since)
      ++lost_with_it;
  }
  return lost_with_it <= membership_.up_count();
}

bool PlacementFacts::is_gone_for_good(const Child& child) const {
  auto lost = lost_runners(child);
  std::erase(lost, NodeId());
  return !lost.empty() && std::ranges::all_of(lost, [this](NodeId node) { return is_given_up(node); });
}

/// The lost node that ran the child, during takeover_delay and until it is back; none: there is none.
NodeId PlacementFacts::awaited_restart(const Child& child) const {
  if (ctx_.config.takeover_delay == HubConfig::ms::zero()) return {};
  const auto* last = child.latest([&](const Entry& e) {
    const auto member = membership_.members().find(e.node);
    return member != membership_.members().end() && instances(child).ended_with_node(e) &&
           ctx_.now < member->second.down_since + in_range(ctx_.config.takeover_delay);
  });
  if (last == nullptr || membership_.absences().is_name_gone(last->node.name())) return {};
  const auto* next = membership_.up_life_of(last->node);
  return next != nullptr && next->record.status != MemberStatus::joining ? NodeId() : last->node;
}

bool PlacementFacts::is_held(const Child& child) const {
  return (moves_held_ || awaited_restart(child)) && child.value->placement != ctx_.self() &&
         !instances(child).comes_from_leaver();
}

ForeignFacts PlacementFacts::foreign(const Child& child) const {
  const auto rows = instances(child);
  const auto* own = rows.own();
  const auto* other = rows.other_lister();
  const auto& first = child.spec->first;
  const bool several = first.size() > 1;
  ForeignFacts f;
  if (own == nullptr) {
    // A new owner may not know of the later epoch: that of a node which it never met.
    const bool unseen = several ? child.highest_epoch() <= 1 || rows.awaits_an_owner() : other == nullptr;
    f.was_first = unseen && std::find(first.begin(), first.end(), ctx_.self()) != first.end();
    return f;
  }
  f.row = own->state == InstanceState::released ? ForeignFacts::released : ForeignFacts::other;
  f.obsolete = other != nullptr && other->state == InstanceState::running &&
               own->generation() < other->generation() && (!several || child.highest_epoch() > 1) &&
               (!roles_.replicated(child) || rows.all_owners_run());
  return f;
}

ReservedFacts PlacementFacts::reserved(const Child& child, std::uint64_t epoch) const {
  const auto* local = supervisor_.find(child.uid);
  const auto* active = instances(child).active_elsewhere();
  ReservedFacts f;
  f.latest = child.highest_epoch() <= epoch;
  f.owned = child.has_owner(ctx_.self());
  f.marked_failed = child.value->failed;
  if (local == nullptr) {
    f.released = !roles_.holder(child);
    return f;
  }
  f.here = local->state == LocalState::running  ? ReservedFacts::running
           : local->state == LocalState::frozen ? ReservedFacts::frozen
                                                : ReservedFacts::busy;
  f.passive = roles_.replicated(child) && local->role == Role::passive;
  f.to_be_active = f.passive && roles_.wanted(child, ctx_.self()) == Role::active;
  f.active_elsewhere = active != nullptr;
  f.inherits = active != nullptr && roles_.hand_over(child) && handover_.holds(child.uid, active->node);
  f.surplus = roles_.is_surplus(child);
  f.returned = f.here == ReservedFacts::frozen &&
               handover_.fate(child, roles_.beaten_by(child) != nullptr, false) == Handover::Fate::back;
  return f;
}

bool PlacementFacts::settled() const {
  if (!membership_.joined() || !knows_owners() || quorum_.must_wait()) return false;
  if (mutated(Mutation::starts_before_tables)) return true;
  return registry_sync_.tables_current();
}

/// Its node may have let it go before it was lost, and notified only some: all are asked, once for each view.
void PlacementFacts::ask_for_last_words(const Child& child) {
  bool is_new = false;
  for (const auto node : lost_runners(child)) is_new = asked_after_.insert(node).second || is_new;
  if (is_new)
    for (const auto peer : membership_.up_peers()) registry_sync_.pull(peer, false);
}

bool PlacementFacts::heard_last_words(const Child& child) const {
  const auto lost = lost_runners(child);
  return !registry_sync_.is_pulling() &&
         std::all_of(lost.begin(), lost.end(), [&](NodeId node) { return asked_after_.contains(node); });
}

/// A newcomer may have missed the rows of a first node that left just then.
std::vector<NodeId> PlacementFacts::lost_runners(const Child& child) const {
  std::vector<NodeId> out;
  if (child.entries().empty()) out.emplace_back();  // stands for a node that is not known here
  for (const auto& e : child.entries())
    if (!membership_.is_up(e.node)) out.push_back(e.node);
  for (const auto node : child.spec->first)
    if (!membership_.is_up(node) && child.entry_of(node) == nullptr) out.push_back(node);
  return out;
}

bool PlacementFacts::may_stay(const Uid& uid) const {
  const auto* child = registry_.find(uid);
  return child == nullptr || !roles_.is_surplus(*child);
}

/// Without an agreed view nobody can know more than this node does.
bool PlacementFacts::may_go_on(const Uid& uid) const {
  if (!membership_.agreed()) return true;
  const auto* child = registry_.find(uid);
  return child == nullptr || (registry_sync_.tables_current() && roles_.beaten_by(*child) == nullptr);
}

/// Of several instances the one here goes first to whoever is to be active, and to others once its role has
/// gone.
bool PlacementFacts::is_wanted_by(const Child& child, NodeId node) const {
  if (!child.spec || !child.has_owner(node)) return false;
  const auto* local = supervisor_.find(child.uid);
  const bool needed = local != nullptr && roles_.is_needed(child, *local);
  if (needed) return roles_.wanted(child, node) == Role::active;
  return !child.has_owner(ctx_.self());
}

/// Of a child that `to` wants to make active.
bool PlacementFacts::still_here(const Child& child, NodeId to) const {
  // Not only its row: a first start has none before it runs.
  const auto* local = supervisor_.find(child.uid);
  const bool given =
      local != nullptr && local->state == LocalState::frozen && handover_.goes_to(child.uid) == to;
  return local != nullptr && !given && (!roles_.replicated(child) || local->role == Role::active);
}

std::string PlacementFacts::why_waiting(const Child& child) const {
  const bool belongs_here = child.has_owner(ctx_.self());
  if (auto deferred = deferrals_.describe(child.uid); !deferred.empty()) return deferred;
  if (const auto* local = supervisor_.find(child.uid)) return handover_.why_stuck(*local, belongs_here);
  if (!belongs_here) return {};
  if (child.value->quarantined()) return "it is quarantined until it is restarted or removed";
  if (child.value->failed) return "it has failed, and waits for its next attempt or a restart";
  if (!active_ && quorum_.lost()) return "this node runs no workers: it has no quorum";
  if (!active_) return "this node runs no workers until the other nodes report which children they took over";
  if (!membership_.joined()) return "this node has not joined yet";
  if (!membership_.agreed()) return "the nodes do not agree on the membership yet";
  if (!settled()) return "this node does not know yet which children the other nodes run";
  const auto* other = instances(child).other_lister();
  if (is_held(child) && moves_held_) return "redistribution is frozen";
  if (is_held(child))
    return "it waits for the restart of " + std::string(awaited_restart(child).name()) + " (takeover_delay)";
  if (events_.runs_out_of_sight(child)) return "a node outside this cluster has claimed it in the store";
  if (reservations_.contains(child.uid)) return "a generation is being reserved";
  if (other != nullptr) return "a handover was requested from " + std::string(other->node.name());
  if (instances(child).first_unresolved())
    return "a node that was chosen to start it has not reported the result";
  return "it is queued to start";
}

std::string PlacementFacts::why_nowhere(const Child& child) const {
  if (child.is_entity() || !active_ || moves_held_ || !settled() || supervisor_.find(child.uid) != nullptr)
    return {};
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
