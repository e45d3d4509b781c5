// What Placement knows of a child, as the facts that next_step.hpp decides by.
#include "core/base/mutation.hpp"
#include "core/protocol/placement/placement.hpp"

namespace processhub::protocol {

RunningFacts Placement::running_facts(const Child& child, const LocalChild& local) const {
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
  f.leaving = membership_.status() == MemberStatus::leaving && !keeps_without_heir_;
  f.newcomer_expected = f.leaving && !f.has_owners && membership_.newcomer_expected();
  if (roles_.replicated(child) && f.has_owners) f.replica = replica_facts(child, local);
  return f;
}

ReplicaFacts Placement::replica_facts(const Child& child, const LocalChild& local) const {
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
  return f;
}

FrozenFacts Placement::frozen_facts(const Child& child, const LocalChild& local) {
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
  return f;
}

PreparedFacts Placement::prepared_facts(const Child& child, const LocalChild& local) const {
  const bool beside = roles_.one_active(child) && local.role == Role::active &&
                      instances(child).active_elsewhere() != nullptr;
  PreparedFacts f;
  f.source_gone = handover_.is_heir(child.uid);
  f.may_run = child.has_owner(ctx_.self()) && !roles_.holder(child) && child.highest_epoch() <= local.epoch &&
              !beside;
  f.settled = settled() && active_;
  return f;
}

MissingFacts Placement::missing_facts(const Child& child) const {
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
  f.held = is_held(child, other) || events_.runs_out_of_sight(child);
  if (!f.replicated && mutated(Mutation::starts_without_release)) other = nullptr;
  if (f.replicated || other != nullptr) f.holder = roles_.holder(child);
  f.role_goes_first = f.replicated && f.holder && roles_.hand_over(child) &&
                      child.entry_of(f.holder)->role == Role::active && roles_.predecessor(child) == nullptr;
  f.first_unresolved = rows.first_unresolved();
  f.lost = other == nullptr && rows.temporary_lost();
  f.gone_for_good = f.lost && rows.gone_for_good();
  f.heard_all = !f.gone_for_good || heard_last_words(child);
  return f;
}

bool Placement::is_held(const Child& child, const Entry* other) const {
  if (!moves_held_ || child.value->placement == ctx_.self()) return false;
  if (other == nullptr) return true;
  const auto source = membership_.members().find(other->node);
  return source == membership_.members().end() || source->second.record.status != MemberStatus::leaving;
}

ForeignFacts Placement::foreign_facts(const Child& child) const {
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

ReservedFacts Placement::reserved_facts(const Child& child, std::uint64_t epoch) {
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

}  // namespace processhub::protocol
