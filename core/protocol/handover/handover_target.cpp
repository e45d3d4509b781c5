// Handover at the target of a move, and where the state of an instance that lost is merged.
#include <utility>

#include "core/base/check.hpp"
#include "core/base/mutation.hpp"
#include "core/protocol/handover/handover.hpp"

namespace processhub::protocol {

bool Handover::holds(const Uid& uid, NodeId from) const {
  const auto it = incoming_.find(uid);
  return it != incoming_.end() && it->second.from == from && it->second.phase != Phase::arriving &&
         !outdated(uid, it->second);
}

/// Its source held this node down, went on with the child, and could not say so.
bool Handover::outdated(const Uid& uid, const Incoming& in) const {
  const auto* child = registry_.find(uid);
  const auto* row = child == nullptr || in.phase != Phase::here ? nullptr : child->entry_of(in.from);
  return row != nullptr && row->listed() && membership_.is_up(in.from) && in.source < row->generation();
}

/// Its source has gone on by now, and its word of that may have been lost with their session.
bool Handover::is_given_up(const Incoming& in) const {
  return in.phase == Phase::here && membership_.is_up(in.from) && ctx_.now >= in.since + plan_.timeout;
}

/// A state is never merged into a worker that is about to leave.
bool Handover::takes_merge(const LocalChild* local) const {
  return local != nullptr && !local->only_prepared && !outgoing_.contains(local->uid) &&
         (local->state == LocalState::running || local->state == LocalState::starting);
}

/// Both starts of an id run on this node.
void Handover::merge_here(const Uid& uid, Outgoing& out) {
  auto* winner = supervisor_.find(out.into);
  if (out.merged || winner == nullptr || (!takes_merge(winner) && winner->state != LocalState::failed))
    return;
  if (out.has_state && takes_merge(winner)) {
    ctx_.emit(effect::MergeState{winner->serial, supervisor_.find(uid)->generation(ctx_.self()), out.state});
    winner->worked_since = Time::zero();
  }
  out.merged = true;
  touch(uid);
}

/// A state is merged once, by the generation it comes from.
void Handover::on_merge(NodeId from, HandoverState& m) {
  auto* local = supervisor_.find(m.into ? m.into : m.uid);
  const Generation loser{m.epoch, m.restarts, from};
  if (local != nullptr &&
      local->state == LocalState::failed) {  // so has the child, and the other one need not wait
    links_.send(from, Lane::control, HandoverReady{m.uid, m.attempt, local->epoch});
    return;
  }
  if (!takes_merge(local) || (!m.into && !(loser < local->generation(ctx_.self())))) return;
  auto& merged = merged_[local->uid];
  if (!merged.contains(loser) || mutated(Mutation::merges_twice)) {
    auto& arriving = merging_[{m.uid, from}];
    if (m.offset == 0) arriving = {m.attempt, {}};
    if (arriving.attempt != m.attempt || arriving.state.size() != m.offset) return;
    arriving.state.append(m.piece);
    if (arriving.state.size() < m.total) return;
    ctx_.note(LogPart::moves, LogLevel::info, "gets the state of its other instance, on " + from.str(),
              local->spec->spec.id);
    auto state = std::make_shared<const Bytes>(std::move(arriving.state));
    merging_.erase({m.uid, from});
    merged.insert(loser);
    if (m.has_state) ctx_.emit(effect::MergeState{local->serial, loser, std::move(state)});
    if (m.has_state && !m.is_unused) local->worked_since = Time::zero();
  }
  links_.send(from, Lane::control, HandoverReady{m.uid, m.attempt, local->epoch});
}

/// A passive one gets the state, and then the role, of the active one.
bool Handover::may_succeed(const LocalChild& local) const {
  return one_active_ && local.role == Role::passive && local.state == LocalState::running &&
         !outgoing_.contains(local.uid);
}

/// Of the states of two instances: that of an active one, or the later one.
bool Handover::counts_more(const Child& child, const Generation& one, const Generation& other) const {
  const auto is_active = [&](NodeId node) {
    const auto* e = child.entry_of(node);
    return e != nullptr && e->role == Role::active;
  };
  return is_active(one.node) == is_active(other.node) ? other < one : is_active(one.node);
}

void Handover::on(NodeId from, HandoverState& m) {
  const auto* child = registry_.find(m.uid);
  if (child == nullptr || !child->spec || m.total > ctx_.config.max_message_size) return;
  if (m.merge) return on_merge(from, m);
  const auto* local = supervisor_.find(m.uid);
  if (local != nullptr && !local->only_prepared && !may_succeed(*local)) {
    // It has started without, and others may wait for the instance there.
    if (several_) links_.send(from, Lane::control, HandoverAbort{m.uid, m.attempt, {}});
    return;
  }
  auto* in = incoming(m.uid);
  if (m.offset == 0) {
    if (in != nullptr && in->from == from && in->attempt == m.attempt && in->phase != Phase::arriving) return;
    const Generation source{m.epoch, m.restarts, from};
    if (in != nullptr && several_ && in->from != from) {
      // Both wait, and one in vain.
      const bool stays = membership_.is_up(in->from) && counts_more(*child, in->source, source);
      const HandoverAbort no{m.uid, stays ? m.attempt : in->attempt, {}};
      links_.send(stays ? from : in->from, Lane::control, no);
      if (stays) return;
    }
    supervisor_.end_succession(m.uid);
    if (local != nullptr && local->only_prepared)
      supervisor_.stop(m.uid, StopReason::move);  // built from an earlier try
    in = &(incoming_[m.uid] = {});
    in->from = from;
    in->source = source;
    in->attempt = m.attempt;
    in->has_state = m.has_state;
    in->is_unused = m.is_unused;
    in->state = std::make_shared<Bytes>();
    in->since = ctx_.now;
  }
  const bool next = in != nullptr && in->from == from && in->attempt == m.attempt &&
                    in->phase == Phase::arriving && in->state->size() == m.offset;
  if (!next || m.offset + m.piece.size() > m.total) return;
  in->state->append(m.piece);
  if (in->state->size() < m.total) return;
  in->phase = Phase::here;
  begin_looking();
  touch(m.uid);
}

bool Handover::prepare(const Child& child, std::uint64_t epoch, Role role) {
  auto* in = incoming(child.uid);
  if (in == nullptr || in->phase != Phase::here) return false;
  const auto* source = child.entry_of(in->from);
  if (outdated(child.uid, *in) || (membership_.is_up(in->from) && (source == nullptr || !source->listed()))) {
    incoming_.erase(child.uid);  // it has ended there since
    return false;
  }
  PH_CHECK(in->state != nullptr);
  in->phase = Phase::preparing;
  in->epoch = epoch;
  const bool with_state = in->has_state && !mutated(Mutation::activates_without_state);
  NextState state{with_state ? in->state : nullptr, in->reader, in->is_unused};
  auto* local = supervisor_.find(child.uid);
  if (local == nullptr) {
    events_.on_preparing(child.uid, in->from);
    supervisor_.prepare(child, epoch, role, std::move(state));
    return true;
  }
  PH_CHECK(local->role == Role::passive && local->state == LocalState::running);  // its state is replaced
  const bool ready = !with_state;
  supervisor_.succeed(*local, std::move(state));
  if (ready) on_prepared(*local);
  return true;
}

void Handover::on_prepared(const LocalChild& local) {
  auto* in = incoming(local.uid);
  if (in == nullptr || in->phase != Phase::preparing) return supervisor_.end_succession(local.uid);
  in->phase = Phase::ready;
  in->state = nullptr;
  in->due = ctx_.now;
  say_ready(local.uid, *in);
  touch(local.uid);
}

void Handover::say_ready(const Uid& uid, Incoming& in) {
  PH_CHECK(in.phase == Phase::ready);
  in.due = ctx_.now + kRepeat;
  links_.send(in.from, Lane::control, HandoverReady{uid, in.attempt, in.epoch});
}

/// It can neither stay at its source nor be told to try again there.
bool Handover::must_leave(NodeId source) const {
  return !plan_.cold_if_refused && membership_.is_leaving(source);
}

void Handover::on_prepare_failed(const LocalChild& local, const std::string& why, bool state_refused) {
  auto* in = incoming(local.uid);
  if ((state_refused || local.only_prepared) && in != nullptr && in->phase == Phase::preparing &&
      must_leave(in->from)) {
    in->phase = Phase::here;  // and is prepared once more
    in->reader = state_refused ? NextState::Reader::keeper : NextState::Reader::nobody;
    in->why = why;
    return begin_looking();
  }
  ctx_.note(LogPart::moves, LogLevel::warn, "cannot load its state on this node (" + why + ")",
            local.spec->spec.id);
  if (in == nullptr || in->phase < Phase::preparing) return;
  links_.send(in->from, Lane::control, HandoverAbort{local.uid, in->attempt, why});
  incoming_.erase(local.uid);
}

/// After a cut the child may run, and be active, on a third node, too: the latest such instance.
const Entry* Handover::third_instance(const LocalChild& local, const Incoming& in) const {
  const auto* child = registry_.find(local.uid);
  const bool stays_passive = local.only_prepared && local.role == Role::passive;
  if (child == nullptr || !one_active_ || stays_passive) return nullptr;
  return child->latest([&](const Entry& e) {
    const bool steps_back = several_ && e.state == InstanceState::moving;
    const bool is_up =
        e.runs() || e.state == InstanceState::restarting || e.state == InstanceState::stopping || steps_back;
    return is_up && e.role == Role::active && e.node != ctx_.self() && e.node != in.from &&
           membership_.is_up(e.node);
  });
}

/// Whatever the view says by now: if the child belongs elsewhere, it moves on from here. But never beside a
/// third instance. One that lost against the source stops for that one's row, and the source says this again
/// until then; against one that won the source has lost: it is merged, and the child comes from there.
/// Whether there is a third one is known when the tables of all members are here: it asks to be told again.
void Handover::on(NodeId from, const HandoverCommit& m) {
  auto* in = incoming(m.uid);
  auto* local = supervisor_.find(m.uid);
  if (in != nullptr && in->from == from && in->attempt == m.attempt && in->phase == Phase::ready) {
    if (!active_ || local == nullptr || local->state == LocalState::stopping) return;
    if (!events_.tables_current()) {
      in->due = ctx_.now;
      return begin_looking();
    }
    const auto* third = third_instance(*local, *in);
    if (third == nullptr) return activate(*local);
    if (third->generation() < in->source) return;
    links_.send(from, Lane::control, HandoverAbort{m.uid, m.attempt, {}});
    return drop(m.uid);
  }
  if (local != nullptr && !local->only_prepared && local->role != Role::passive) return;  // it runs already
  links_.send(from, Lane::control, HandoverAbort{m.uid, m.attempt, "it is not here"});
}

/// What came is not used; the worker that was built for it ends.
void Handover::drop(const Uid& uid) {
  incoming_.erase(uid);
  const auto* local = supervisor_.find(uid);
  // One that is being renewed takes the state all the same: its own is gone.
  if (local != nullptr && !local->renewed) supervisor_.end_succession(uid);
  if (local != nullptr && local->only_prepared) supervisor_.stop(uid, StopReason::move);
  touch(uid);
}

void Handover::decline(const Uid& uid) {
  const auto* in = incoming(uid);
  if (in == nullptr || in->phase > Phase::here) return;
  links_.send(in->from, Lane::control, HandoverAbort{uid, in->attempt, {}});
  incoming_.erase(uid);
}

void Handover::decline_others(const Uid& uid, NodeId source) {
  const auto* in = incoming(uid);
  if (in != nullptr && in->from != source) decline(uid);
}

bool Handover::is_heir(const Uid& uid) const {
  const auto it = incoming_.find(uid);
  return it != incoming_.end() && it->second.phase == Phase::ready && !membership_.is_up(it->second.from);
}

void Handover::activate(LocalChild& local) {
  const auto* in = incoming(local.uid);
  PH_CHECK(in != nullptr && in->phase == Phase::ready);
  const auto loser = in->source;
  const auto epoch = in->epoch;
  const auto from = loser.node;
  if (const auto& why = in->why; in->reader == NextState::Reader::keeper) {
    stuck_[local.uid] = {local.serial, why};
    ctx_.note(LogPart::moves, LogLevel::warn,
              "waits: its state, from " + from.str() + ", cannot be read here (" + why +
                  "). The state is kept for a node that can read it; a manual restart discards it and starts "
                  "from the args",
              local.spec->spec.id);
  }
  merged_[local.uid].insert(loser);  // should it come back: this is its state
  const auto* what =
      local.only_prepared ? "moved here with its state from " : "active here, with the state of ";
  ctx_.note(LogPart::moves, LogLevel::info, what + from.str(), local.spec->spec.id);
  incoming_.erase(local.uid);
  local.only_prepared ? supervisor_.activate(local) : supervisor_.promote(local, epoch);
}

}  // namespace processhub::protocol
