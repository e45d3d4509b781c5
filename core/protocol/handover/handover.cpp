#include "core/protocol/handover/handover.hpp"

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>
#include <vector>

#include "core/base/check.hpp"
#include "core/base/hash.hpp"
#include "core/base/mutation.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kLook = std::chrono::milliseconds(50);  // between two looks at what is overdue
constexpr Duration kMergeAgain = std::chrono::seconds(1);
constexpr Duration kSessionRetry = std::chrono::milliseconds(5);  // until a full session is tried again
constexpr std::uint64_t kPiece = 32 << 10;                        // bytes of a state in one message
constexpr std::uint64_t kBytesPerTurn = 4 << 20;                  // bytes in one turn
constexpr Duration kPause = std::chrono::milliseconds(500);  // at least, before a failed move is tried again
constexpr std::uint64_t kPauseSpread = 1'000'000;            // µs
}  // namespace

Handover::Handover(Context& context, Registry& registry, Links& links, Membership& membership,
                   Supervisor& supervisor, MovePlan plan, HandoverEvents& events)
    : ctx_(context),
      registry_(registry),
      links_(links),
      membership_(membership),
      supervisor_(supervisor),
      events_(events) {
  use(plan);
}

void Handover::use(MovePlan plan) {
  plan_ = plan.hot ? plan
                   : MovePlan{.hand_over_state = plan.hand_over_state,
                              .data_wait = std::chrono::seconds(3),
                              .timeout = std::chrono::seconds(10)};
}

bool Handover::carries(const Child& child) const {
  if (child.durable() || plan_.hot) return !child.durable();
  if (!child.spec) return false;  // it was stopped during its move
  const auto type = hash64(child.spec->spec.kind->type);
  const auto offers_it = [&](NodeId node) {
    const auto member = membership_.members().find(node);
    return member == membership_.members().end() || offers_handover(member->second.record.types, type);
  };
  const auto takes_part = [&](const Entry& e) {
    return !e.listed() || !membership_.is_up(e.node) || offers_it(e.node);
  };
  return plan_.hand_over_state && offers_handover(ctx_.identity.types, type) &&
         std::ranges::all_of(child.owners(), offers_it) && std::ranges::all_of(child.entries(), takes_part);
}

/// After failed cold moves, the pause and the patience grow by this factor.
unsigned Handover::stretch(const Uid& uid) const {
  constexpr unsigned kMostDoublings = 6;
  const auto failed = failed_moves_.find(uid);
  return failed == failed_moves_.end() ? 1U : 1U << std::min(failed->second, kMostDoublings);
}

Handover::Outgoing* Handover::outgoing(const Uid& uid) {
  const auto it = outgoing_.find(uid);
  return it == outgoing_.end() ? nullptr : &it->second;
}

Handover::Incoming* Handover::incoming(const Uid& uid) {
  const auto it = incoming_.find(uid);
  return it == incoming_.end() ? nullptr : &it->second;
}

void Handover::touch(const Uid& uid) {
  if (auto* child = registry_.find(uid)) events_.on_handover_step(*child);
}

void Handover::begin_looking() {
  if (look_due_ == kNever) look_due_ = ctx_.now + kLook;
}

/// Others may be quicker by then: the pause differs from try to try.
void Handover::later(const Uid& uid) {
  not_before_[uid] = ctx_.now + kPause * stretch(uid) + Duration(ctx_.rng.below(kPauseSpread));
  begin_looking();
}

// -- at the source

Handover::Giving Handover::give(const LocalChild& local, NodeId to, bool goes_on) {
  auto* out = outgoing(local.uid);
  if (out != nullptr && out->serial == local.serial) {
    if (out->unwanted) return Giving::not_now;
    // Another new owner waits until this node lists the child no more.
    if (several_ && out->to != to && out->kept_until != kNever) out->kept_until = ctx_.now;
    if (out->to == to && out->phase == Phase::frozen && !out->all_sent) send_state(local.uid, *out);
    return Giving::under_way;
  }
  if (const auto pause = not_before_.find(local.uid);
      pause != not_before_.end() && ctx_.now < pause->second) {
    if (supervisor_.is_exiting())
      pause->second = std::min(pause->second, ctx_.now + kPause + Duration(kPauseSpread));
    return Giving::not_now;
  }
  if (!can_give(local) || supervisor_.is_prepared(local.uid)) return Giving::not_now;
  begin(local, to).retires = !plan_.hot && !goes_on;
  return Giving::begun;
}

bool Handover::can_give(const LocalChild& local) const {
  if (local.state == LocalState::backoff) return supervisor_.has_unused_state(local);
  return local.state == LocalState::running && !local.demoting;
}

Handover::Outgoing& Handover::begin(const LocalChild& local, NodeId to) {
  PH_CHECK(can_give(local));
  auto& fresh = outgoing_[local.uid] = {};
  fresh.to = to;
  fresh.serial = local.serial;
  fresh.attempt = ++last_attempt_;
  fresh.since = ctx_.now;
  begin_looking();
  if (local.state == LocalState::backoff) {
    fresh.has_state = true;
    fresh.state = supervisor_.freeze_unused(local.uid);
    offer_state(local, fresh);
    return fresh;
  }
  fresh.due = ctx_.now + plan_.data_wait / 2;
  supervisor_.freeze(local, plan_.hand_over_state, Urgency::serves);
  return fresh;
}

bool Handover::is_committed(const Uid& uid) const {
  const auto found = outgoing_.find(uid);
  return found != outgoing_.end() && found->second.phase == Phase::committed;
}

bool Handover::merge_into(const LocalChild& local, NodeId winner, const Uid& into) {
  if (local.durable()) return false;  // the store has kept the one that counts
  auto* out = outgoing(local.uid);
  if (out != nullptr && out->serial != local.serial) out = nullptr;
  if (out == nullptr) {
    const auto* child = registry_.find(local.uid);
    const bool has_state = plan_.hand_over_state && child != nullptr && carries(*child);
    if (!has_state || !can_give(local)) return false;
    out = &begin(local, winner);
  }
  if (out->merged || !plan_.hand_over_state || out->phase == Phase::committed) return false;
  if (out->merging && out->to == winner && out->into == into) return true;
  out->to = winner;
  out->into = into;
  out->merging = true;
  out->sent = 0;
  out->all_sent = false;
  if (out->phase == Phase::frozen) {
    out->due = ctx_.now + kMergeAgain;
    send_state(local.uid, *out);
  } else if (out->phase == Phase::freezing && out->urgency == Urgency::serves) {
    out->urgency = Urgency::holds;
    supervisor_.freeze(local, true,
                       out->urgency);  // what it did from now on would be lost if it cannot be merged
  }
  return true;
}

void Handover::on_frozen(const LocalChild& local, event::WorkerFrozen& frozen) {
  auto* out = outgoing(local.uid);
  const bool wanted =
      out != nullptr && out->serial == local.serial && (out->merging || membership_.is_up(out->to));
  if (!wanted) return undo(local.uid, "its target is gone");
  PH_CHECK(out->phase == Phase::freezing && out->sent == 0);  // an attempt has exactly one state
  if (frozen.state.size() > ctx_.config.max_message_size) {
    const auto size = std::to_string(frozen.state.size());
    return refuse(local, "its state has " + size + " bytes, more than max_message_size", true);
  }
  out->has_state = frozen.has_state;
  out->state = std::make_shared<const Bytes>(std::move(frozen.state));
  if (!out->retires || out->merging) return offer_state(local, *out);
  out->phase = Phase::retiring;
  out->due = kNever;  // shutdown_timeout limits the worker's end
  supervisor_.retire(local.uid, out->has_state ? out->state : nullptr);
}

void Handover::on_retired(const LocalChild& local) {
  auto* out = outgoing(local.uid);
  PH_CHECK(out != nullptr && out->phase == Phase::retiring);
  if (!out->merging && !membership_.is_up(out->to)) return undo(local.uid, "its target is gone");
  offer_state(local, *out);
}

void Handover::offer_state(const LocalChild& local, Outgoing& out) {
  out.phase = Phase::frozen;
  out.due = ctx_.now + (out.merging ? kMergeAgain : patience(local, out.to));
  send_state(local.uid, out);
}

/// The worker of a passive one has to end before the new one is built.
Duration Handover::patience(const LocalChild& local, NodeId to) const {
  const auto* child = registry_.find(local.uid);
  const auto* there = child == nullptr ? nullptr : child->entry_of(to);
  const bool ends_first = there != nullptr && there->listed();
  const auto timeout = plan_.timeout * stretch(local.uid);  // the target's constructor may be slow
  return ends_first ? timeout + supervisor_.shutdown_timeout(local) : timeout;
}

void Handover::on_freeze_failed(const LocalChild& local, const event::WorkerFrozen& answer) {
  const auto* out = outgoing(local.uid);
  // The move has become a merge since, which cannot be deferred.
  if (out != nullptr && out->merging && answer.deferred)
    return supervisor_.freeze(local, true, Urgency::holds);
  if (out != nullptr && out->merging) {
    ctx_.note(LogPart::moves, LogLevel::warn, "ends without being merged (" + answer.why + ")",
              local.spec->spec.id);
    return supervisor_.stop(local.uid, StopReason::conflict);
  }
  if (!answer.deferred && (!answer.busy || plan_.cold_if_refused || !plan_.hot))
    return refuse(local, answer.busy && !plan_.hot ? "a handler did not return in time" : answer.why, true);
  ctx_.note(LogPart::moves, LogLevel::info, "move postponed: " + answer.why, local.spec->spec.id);
  undo(local.uid, answer.why);
}

/// Its state is not to be had: the config says what follows. Other children do not notice. After a failure of
/// its own worker in a cold move, a node that exits has nothing to wait for.
void Handover::refuse(const LocalChild& local, const std::string& why, bool is_own_failure) {
  const auto uid = local.uid;
  const auto& id = local.spec->spec.id;
  if (!plan_.cold_if_refused && !(is_own_failure && !plan_.hot && supervisor_.is_exiting())) {
    stuck_[uid] = {local.serial, why};
    ctx_.note(LogPart::moves, LogLevel::warn,
              "stays on this node for now: its state cannot be handed over (" + why + ")", id);
    return undo(uid, why);
  }
  ctx_.note(LogPart::moves, LogLevel::warn,
            "moves without its state, which cannot be handed over (" + why + ")", id);
  outgoing_.erase(uid);
  supervisor_.stop(uid, StopReason::move);
}

/// Not after the commit: the target does not run then unless it is told to.
void Handover::undo(const Uid& uid, const std::string& why) {
  if (const auto* out = outgoing(uid); out != nullptr && out->phase == Phase::frozen && !out->merging)
    links_.send(out->to, Lane::control, HandoverAbort{uid, out->attempt, why});
  later(uid);
  if (!plan_.hot) ++failed_moves_[uid];
  ++ctx_.meters.moves_undone;
  if (auto* local = supervisor_.find(uid)) thaw(*local, 0);
}

/// Judged like a copy that lost: it is merged into a later activation, or goes on when there is none.
void Handover::put_aside(const Uid& uid, Outgoing& out) {
  out.unwanted = true;
  out.attempt = ++last_attempt_;  // the target may still say that it is ready
  out.all_sent = true;
  out.due = kNever;
  touch(uid);
}

void Handover::thaw(LocalChild& local, std::uint64_t epoch) {
  const auto uid = local.uid;
  auto* out = outgoing(uid);
  // After the commit the target may have run the child, so the source needs a newly reserved epoch.
  const bool committed = out != nullptr && out->serial == local.serial && out->phase == Phase::committed;
  PH_CHECK(!committed || epoch != 0);
  const bool has_state = out != nullptr && out->phase == Phase::frozen && !out->merging;
  if (has_state && epoch == 0 && !events_.may_go_on(uid)) return put_aside(uid, *out);
  outgoing_.erase(uid);
  if (!events_.may_stay(uid)) return supervisor_.stop(uid, StopReason::move);
  events_.on_stays(uid);
  supervisor_.thaw(local, epoch);
}

void Handover::send_state(const Uid& uid, Outgoing& out) {
  if (out.to == ctx_.self()) return merge_here(uid, out);
  if (std::exchange(out.queued, true)) return;
  sending_.push_back(uid);
}

/// False: the session is full.
bool Handover::send_pieces(const Uid& uid, Outgoing& out, std::uint64_t& budget) {
  PH_CHECK(out.phase == Phase::frozen && out.sent <= out.state->size());
  while (!out.all_sent) {
    const auto size = std::min<std::uint64_t>(kPiece, out.state->size() - out.sent);
    if (budget < size || links_.half_full(out.to)) return false;
    HandoverState piece;
    piece.uid = uid;
    piece.attempt = out.attempt;
    piece.has_state = out.has_state;
    piece.total = out.state->size();
    piece.offset = out.sent;
    piece.piece = out.state->substr(out.sent, size);
    piece.merge = out.merging;
    piece.into = out.into;
    if (const auto* local = supervisor_.find(uid)) {
      piece.epoch = local->epoch;
      piece.restarts = local->restarts;
      piece.is_unused = !local->has_worked();
    }
    if (!links_.send(out.to, Lane::data, piece, Sending::in_flow(uid.hash()))) return false;
    budget -= size;
    out.sent += size;
    out.all_sent = out.sent == out.state->size();
  }
  return true;
}

void Handover::flush() {
  auto budget = kBytesPerTurn;
  send_due_ = kNever;
  for (auto left = sending_.size(); left > 0; --left) {
    const auto uid = sending_.front();
    sending_.pop_front();
    auto* out = outgoing(uid);
    if (out == nullptr || out->phase != Phase::frozen || !links_.has_session(out->to)) {
      if (out != nullptr) out->queued = false;
      continue;
    }
    out->queued = !send_pieces(uid, *out, budget);
    if (!out->queued) continue;
    sending_.push_back(uid);
    send_due_ = budget < kPiece ? Time::zero() : ctx_.now + kSessionRetry;
  }
}

void Handover::on(NodeId from, const HandoverReady& m) {
  auto* out = outgoing(m.uid);
  auto* child = registry_.find(m.uid);
  const bool known = out != nullptr && child != nullptr && out->to == from && out->attempt == m.attempt;
  if (known && out->merging) {
    out->merged = true;
    return touch(m.uid);
  }
  if (!known || (out->phase != Phase::frozen && out->phase != Phase::committed)) {
    links_.send(from, Lane::control, HandoverAbort{m.uid, m.attempt, "the child has gone on at its source"});
    return;
  }
  registry_.note_epoch(*child, m.epoch);
  out->epoch = m.epoch;
  out->phase = Phase::committed;
  commit(m.uid, *out);
  if (mutated(Mutation::thaws_after_commit)) undo(m.uid, "a bug on purpose");
}

void Handover::commit(const Uid& uid, Outgoing& out) {
  PH_CHECK(out.phase == Phase::committed && !out.merging);
  out.due = ctx_.now + kRepeat;
  const auto* local = supervisor_.find(uid);
  if (local == nullptr || !links_.has_session(out.to)) return;
  const auto& id = local->spec->spec.id;
  events_.forward_held(*local, out.to);
  links_.send(out.to, Lane::data, HandoverCommit{uid, out.attempt},
              Sending::in_flow(hash64(id)));  // behind them
}

void Handover::step_back(LocalChild& local) {
  const auto* out = outgoing(local.uid);
  PH_CHECK(out != nullptr && out->phase == Phase::committed);
  outgoing_.erase(local.uid);
  supervisor_.step_back(local);
}

Handover::Fate Handover::fate(const Child& child, bool beaten, bool goes_on) {
  auto* out = outgoing(child.uid);
  if (out != nullptr && (out->merging || out->unwanted)) return beaten ? Fate::wait : Fate::back;
  if (out == nullptr || out->phase != Phase::committed) return Fate::wait;
  const auto* there = child.entry_of(out->to);
  const bool listed = there != nullptr && there->epoch >= out->epoch;
  const bool up = membership_.is_up(out->to);
  if (listed && !there->listed()) return Fate::taken;  // it ran there, and has moved on
  if (listed && up && !(plan_.confirm && there->state == InstanceState::starting)) {
    out->state = std::make_shared<const Bytes>();
    const bool needs_instance = several_ && child.has_owner(ctx_.self());
    if (goes_on || needs_instance || plan_.retention == Duration::zero() ||
        membership_.status() == MemberStatus::leaving)
      return Fate::taken;
    if (out->kept_until == kNever) out->kept_until = ctx_.now + plan_.retention;
    return ctx_.now < out->kept_until ? Fate::wait : Fate::taken;
  }
  return out->refused || !up ? Fate::back : Fate::wait;
}

bool Handover::is_lost(const Uid& uid, NodeId winner) const {
  const auto it = outgoing_.find(uid);
  return it == outgoing_.end() || it->second.phase != Phase::committed || it->second.to != winner;
}

NodeId Handover::goes_to(const Uid& uid) const {
  const auto it = outgoing_.find(uid);
  return it == outgoing_.end() ? NodeId() : it->second.to;
}

// -- at both

void Handover::on(NodeId from, const HandoverAbort& m) {
  if (const auto* in = incoming(m.uid); in != nullptr && in->from == from && in->attempt == m.attempt) {
    return drop(m.uid);
  }
  auto* out = outgoing(m.uid);
  if (out == nullptr || out->to != from || out->attempt != m.attempt) return;
  auto* local = supervisor_.find(m.uid);
  if (out->phase == Phase::committed) {
    if (m.why.empty() && local != nullptr) {  // it never ran there
      out->phase = Phase::frozen;
      out->sent = 0;
      out->all_sent = false;
      out->due = ctx_.now + patience(*local, from);
    } else {
      out->refused = true;
    }
    return touch(m.uid);
  }
  if (local == nullptr) return;
  if (m.why.empty()) return thaw(*local, 0);  // it does not want it any more
  refuse(*local, from.str() + ": " + m.why, false);
}

void Handover::forget(const Uid& uid) {
  outgoing_.erase(uid);
  not_before_.erase(uid);
  stuck_.erase(uid);
  failed_moves_.erase(uid);
  merged_.erase(uid);
  const auto* in = incoming(uid);
  if (in != nullptr && (in->phase == Phase::preparing || in->phase == Phase::ready)) incoming_.erase(uid);
}

void Handover::on_session_end(NodeId peer) {
  for (auto& [uid, out] : outgoing_) {
    if (out.to != peer || out.phase != Phase::frozen) continue;
    out.sent = 0;
    out.all_sent = false;
  }
  std::erase_if(incoming_, [&](const auto& item) {
    return item.second.from == peer && item.second.phase == Phase::arriving;
  });
  std::erase_if(merging_, [&](const auto& item) { return item.first.second == peer; });
}

void Handover::on_member_gone(NodeId node) {
  on_session_end(node);
  std::vector<Uid> concerned;
  for (const auto& [uid, out] : outgoing_)
    if (out.to == node) concerned.push_back(uid);
  for (const auto& [uid, in] : incoming_)
    if (in.from == node) concerned.push_back(uid);
  for (const auto& uid : concerned) {
    const auto* out = outgoing(uid);
    auto* local = supervisor_.find(uid);
    const auto* in = incoming(uid);
    if (in != nullptr && in->from == node && local != nullptr && !local->only_prepared)
      drop(uid);  // a passive one: it is promoted like any other
    const bool frozen = out != nullptr && out->phase == Phase::frozen && !out->merging && local != nullptr;
    // If it lives all the same and runs the child, what happens here from now on is to be merged.
    if (frozen) ++local->restarts;
    if (frozen)
      undo(uid, node.str() + " is gone");
    else
      touch(uid);
  }
}

std::string Handover::why_stuck(const LocalChild& local, bool belongs_here) const {
  const auto found = stuck_.find(local.uid);
  if (found == stuck_.end()) return {};
  const auto& [serial, why] = found->second;
  if (supervisor_.only_keeps_state(local))
    return "its state cannot be read here, and is kept for a node that can (" + why + ")";
  if (serial != local.serial && plan_.hot) return {};  // a failed cold move replaces the worker
  return belongs_here ? "" : "it stays on this node: its state cannot be handed over (" + why + ")";
}

void Handover::list_one(const Uid& uid, NodeId from, NodeId to, Phase phase, Time since,
                        std::vector<MoveInfo>& out) const {
  const auto* child = registry_.find(uid);
  if (child == nullptr || !child->spec) return;
  static constexpr std::array kNames = {"saving",   "stopping",  "sending",  "committed",
                                        "arriving", "reserving", "building", "ready"};
  out.push_back(
      {child->spec->spec.id, from, to, kNames.at(static_cast<std::size_t>(phase)), ctx_.now - since});
}

void Handover::list(std::vector<MoveInfo>& out) const {
  for (const auto& [uid, o] : outgoing_) list_one(uid, ctx_.self(), o.to, o.phase, o.since, out);
  for (const auto& [uid, in] : incoming_) list_one(uid, in.from, ctx_.self(), in.phase, in.since, out);
}

void Handover::list(std::vector<Concern>& out) const {
  std::size_t count = 0;
  std::string example;
  for (const auto& uid : std::views::keys(stuck_)) {
    const auto* child = registry_.find(uid);
    const auto* local = supervisor_.find(uid);
    if (child == nullptr || local == nullptr) continue;
    const auto why = why_stuck(*local, child->has_owner(ctx_.self()));
    if (!why.empty() && count++ == 0) example = "'" + local->spec->spec.id + "': " + why;
  }
  if (count == 0) return;
  out.push_back({"state_stuck", false,
                 "the move of " + children_text(count) + " has failed, such as " + example,
                 "remove that cause before this node stops, or the state is lost"});
}

void Handover::tick() {
  if (ctx_.now < look_due_) return;
  look_due_ = kNever;
  const bool leaves = membership_.status() == MemberStatus::leaving;
  std::vector<Uid> overdue;
  for (auto& [uid, out] : outgoing_) {
    PH_CHECK(out.phase <= Phase::committed && (out.merging || !out.merged));
    const bool ends_retention = ctx_.now >= out.kept_until || (leaves && out.kept_until != kNever);
    if (out.phase == Phase::committed && ends_retention) touch(uid);
    if (ctx_.now >= out.due) overdue.push_back(uid);
  }
  for (const auto& uid : overdue) on_overdue(uid, outgoing_.at(uid));
  overdue.clear();
  for (auto& [uid, in] : incoming_) {
    PH_CHECK(in.phase >= Phase::arriving && (in.state == nullptr) == (in.phase == Phase::ready));
    if (ctx_.now >= in.due) say_ready(uid, in);
    if (is_given_up(in)) overdue.push_back(uid);
  }
  for (const auto& uid : overdue) drop(uid);
  std::erase_if(not_before_, [&](const auto& pause) { return ctx_.now >= pause.second; });
  if (!outgoing_.empty() || !incoming_.empty() || !not_before_.empty()) begin_looking();
}

void Handover::on_overdue(const Uid& uid, Outgoing& out) {
  out.due = kNever;
  const auto* local = supervisor_.find(uid);
  if (local == nullptr || local->serial != out.serial) {
    outgoing_.erase(uid);  // it crashed meanwhile: the next try begins anew
  } else if (out.phase == Phase::freezing) {
    hurry_freeze(*local, out);
  } else if (out.phase == Phase::frozen && out.merging) {
    out.due = ctx_.now + kMergeAgain;
    out.sent = 0;
    out.all_sent = false;
    send_state(uid, out);
  } else if (out.phase == Phase::frozen) {
    ctx_.note(LogPart::moves, LogLevel::warn,
              out.to.str() + " was not ready in time, so the child stays on this node for now",
              local->spec->spec.id);
    undo(uid, "not in time");
  } else {
    commit(uid, out);
  }
}

/// A hot move is postponed for a busy worker. A cold move interrupts its handlers, as a stop would. A node
/// that exits makes no second attempt, so it waits as long as it can for a handler that cannot be
/// interrupted.
void Handover::hurry_freeze(const LocalChild& local, Outgoing& out) {
  if (out.urgency == Urgency::forced && supervisor_.is_exiting() && ctx_.now < supervisor_.last_handover() &&
      !mutated(Mutation::leave_skips_handler)) {
    out.due = supervisor_.last_handover();
    return;
  }
  if (out.urgency >= (plan_.hot ? Urgency::holds : Urgency::forced))
    return supervisor_.cancel_freeze(local);  // answered in any case
  out.urgency = out.urgency == Urgency::serves ? Urgency::holds : Urgency::forced;
  out.due =
      ctx_.now + (out.urgency == Urgency::holds ? plan_.data_wait / 2
                                                : std::max(supervisor_.shutdown_timeout(local), kPause));
  supervisor_.freeze(local, plan_.hand_over_state, out.urgency);
}

Time Handover::next_deadline() const { return std::min(look_due_, send_due_); }

}  // namespace processhub::protocol
