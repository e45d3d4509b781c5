#include "core/protocol/placement/next_step.hpp"

#include <algorithm>

#include "core/base/mutation.hpp"

namespace processhub::protocol {

namespace {

Step stop(StopReason reason, const char* why = nullptr) { return {Act::stop, {}, reason, why}; }

Step stop_surplus(bool settled, bool checked, const char* why = nullptr) {
  if (!settled) return {Act::wait};
  return checked ? stop(StopReason::move, why) : Step{Act::check_tables};
}

/// What is marked and what is here differ: the mark was set or cleared by hand, or by who ran it before.
Step settle_failure(const RunningFacts& f) {
  if (!f.unstarted) return f.here == LocalState::starting ? Step{} : stop(StopReason::crash);
  // Its request decides. If it runs elsewhere, that has ended or will end well: it is tried again here.
  if (f.runs_elsewhere) return stop(StopReason::crash);
  if (f.starter == RunningFacts::here_too) return {};
  return {f.starter == RunningFacts::there ? Act::wait : Act::tell_failure};
}

}  // namespace

Step next_step(const RunningFacts& f) {
  const bool failed = f.here == LocalState::failed;
  if (f.winner) return {Act::merge, f.winner, StopReason::conflict, "runs it with a higher generation"};
  if (f.outlived) return stop(StopReason::conflict, "stopped, it has run elsewhere since");
  const bool belongs_elsewhere = f.has_owners && !f.owned;
  if (failed && f.has_unused_state && (!f.marked_failed || belongs_elsewhere)) return {Act::retry};
  if (f.marked_failed != failed) return settle_failure(f);
  // There is nothing to hand over: its owner shows it as failed from now on.
  if (failed && belongs_elsewhere) return stop(StopReason::move);
  if (f.lacks_host && belongs_elsewhere) return stop(StopReason::move, "stopped, its host does not start");
  if (f.replica && f.has_owners) return next_step(*f.replica);
  // While somebody may run it, the new owner asks for it.
  if (f.has_owners || !f.leaving) return {};
  if (f.newcomer_expected) return {Act::wait};
  return stop(StopReason::shutdown, "stopped, no node is left to take it over");
}

Step next_step(const ReplicaFacts& f) {
  if (!f.owned && f.all_owners_run && !f.needed)
    return stop_surplus(f.settled, f.checked, "stopped, its owners run it");
  if (!f.owned && !f.outdated) return {Act::keep};
  if (f.busy) return {};
  if (f.wanted == f.role && !f.outdated) return {Act::keep};
  if (!f.settled) return {Act::wait};
  if (f.outdated) return {Act::demote};
  if (f.wanted != Role::active) return {!f.hands_over && f.has_successor ? Act::demote : Act::none};
  if (f.active && !mutated(Mutation::promotes_without_demotion)) {
    if (!f.hands_over) return {};  // it steps back by itself
    return f.state_here ? Step{Act::reserve} : Step{Act::ask, f.active};
  }
  return {f.first_unresolved ? Act::wait : Act::reserve};
}

Step next_step(const FrozenFacts& f) {
  if (f.fate == Handover::Fate::taken) return f.goes_on ? Step{Act::step_back} : stop(StopReason::move);
  if ((f.fate == Handover::Fate::back || f.uncommitted) && f.surplus)
    return stop_surplus(f.settled, f.checked);
  if (f.winner) return {Act::merge, f.winner, StopReason::conflict};
  if (f.fate == Handover::Fate::wait) return {};
  return {!f.settled || f.reserving ? Act::wait : Act::reserve};
}

Step next_step(const PreparedFacts& f) {
  if (!f.source_gone) return {};
  if (!f.settled) return {Act::wait};
  return f.may_run ? Step{Act::activate} : stop(StopReason::move);
}

Step next_step(const MissingFacts& f) {
  if (!f.may_act) return {Act::wait};
  if (f.marked_failed) return {f.shown_failed ? Act::none : Act::show_failed};
  if (f.first_here) return {f.heard_late && !f.settled ? Act::wait : Act::start};
  if (!f.settled || f.held) return {Act::wait};
  if (f.holder) return f.role_goes_first ? Step{Act::await_role} : Step{Act::ask, f.holder};
  if (f.first_unresolved) return {Act::wait};
  if (f.lost && f.gone_for_good) return {f.heard_all ? Act::remove : Act::ask_last_words};
  if (f.lost) return {f.replicated ? Act::wait : Act::ask_last_words};
  if (f.may_lack_rows && !f.heard_all) return {Act::ask_last_words};
  if (!f.checked) return {Act::check_tables};
  return {mutated(Mutation::never_takes_over) ? Act::none : Act::reserve};
}

NodeId source_of(const SourceFacts& f) {
  if (f.chosen) return f.chosen;
  if (f.rank >= f.sources.size()) return {};
  const auto& paired = f.sources[f.rank];
  const auto free = std::ranges::find_if(f.sources, &SourceFacts::Source::is_free);
  return paired.is_free || free == f.sources.end() ? paired.node : free->node;
}

Step next_step(const ForeignFacts& f) {
  if (f.row == ForeignFacts::none) return {f.was_first ? Act::release_unheard : Act::none};
  if (f.row == ForeignFacts::other) return {Act::release_row};
  return {f.obsolete ? Act::drop_row : Act::none};
}

bool may_be_missed(const LastRunFacts& f) {
  if (!f.known) return !f.ran_here && f.highest > 1;
  const bool overtaken = f.epoch + 1 < f.highest;
  return overtaken || (!f.up && !f.listed);  // nor can one that is gone be asked where the child went
}

Use use_of(const ReservedFacts& f) {
  if (!f.settled || !f.latest) return Use::none;
  const bool follows = f.here == ReservedFacts::running && f.passive && f.to_be_active;
  if (follows && f.owned && (!f.active_elsewhere || mutated(Mutation::promotes_without_demotion)))
    return Use::promote;
  if (follows && f.inherits) return Use::succeed;
  if (f.here == ReservedFacts::frozen && f.returned && !f.surplus) return Use::thaw;
  const bool starts = f.here == ReservedFacts::nothing && f.owned && !f.marked_failed;
  return starts && (f.released || mutated(Mutation::starts_without_release)) ? Use::start : Use::none;
}

}  // namespace processhub::protocol
