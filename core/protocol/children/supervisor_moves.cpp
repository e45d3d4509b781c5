// The steps of Supervisor for a child that moves: it comes to rest or is frozen at its source, and is
// prepared at its target. docs/internals/placement.md has the times.
#include <algorithm>
#include <iterator>
#include <utility>

#include "core/protocol/children/supervisor.hpp"

namespace processhub::protocol {

namespace {
/// For so long a resting worker takes all messages, and its calls get the traces by which it knows its
/// callbacks.
constexpr Duration kServesOn = std::chrono::milliseconds(1'500);
/// Holds are shorter than the default timeout of the calls that are held back.
constexpr Duration kFirstHold = std::chrono::milliseconds(1'500);
constexpr Duration kLaterHold = std::chrono::seconds(3);
/// After max_move_delay, for handlers that always overlap.
constexpr Duration kLongHold = std::chrono::seconds(30);
constexpr Duration kShortestPhase = std::chrono::milliseconds(100);
constexpr Duration kLongestPause = std::chrono::seconds(30);
/// A move without another attempt for so long has been called off.
constexpr Duration kCalledOff = std::chrono::minutes(1);
/// Of drain_timeout: to save, and to forward the messages that were held back.
constexpr Duration kToHandOver = std::chrono::seconds(1);

/// For other children MoveDeferrals has the time limit.
bool awaits_handlers(const LocalChild& child) { return child.saves() || child.is_entity(); }
}  // namespace

void Supervisor::stop_at_rest(const Uid& uid, bool patient) {
  auto* child = find(uid);
  if (child == nullptr || !(awaits_handlers(*child) || child->consented) ||
      child->state != LocalState::running)
    return stop(uid, StopReason::move);
  if (child->resting) return;
  child->resting = true;
  freeze(*child, false, Urgency::serves);
  resting_.try_emplace(child->serial, Rest{ctx_.now}).first->second.patient = patient;
  enter(child->serial, Rest::Phase::serving, kServesOn);
}

void Supervisor::enter(std::uint64_t serial, Rest::Phase phase, Duration length) {
  auto& rest = resting_.at(serial);
  rest.phase = phase;
  rest.due = ctx_.now + length;
  rests_.emplace(rest.due, serial);
}

void Supervisor::go_on_resting(std::uint64_t serial) {
  const auto found = resting_.find(serial);
  if (found == resting_.end() || ctx_.now < found->second.due) return;
  auto& rest = found->second;
  auto* child = running_as(serial);
  if (child == nullptr || child->state != LocalState::running || rest.phase == Rest::Phase::over) {
    resting_.erase(found);
  } else if (rest.phase == Rest::Phase::serving) {
    freeze(*child, false, Urgency::holds);
    enter(serial, Rest::Phase::holding, plan_hold(*child, rest));
  } else if (rest.phase == Rest::Phase::pausing) {
    child->resting = false;
    enter(serial, Rest::Phase::over, kCalledOff);
    events_.on_restless(*child, rest.why);
  } else if (rest.limit == nullptr) {
    cancel_freeze(*child);
    enter(serial, Rest::Phase::cancelling, kCalledOff);
  } else {
    ctx_.note(LogPart::moves, LogLevel::warn,
              std::string("moves with open calls, which did not end within ") + rest.limit,
              child->spec->spec.id);
    resting_.erase(found);
    stop(child->uid, StopReason::move);
  }
}

/// Returns how long the worker holds messages back from now on, and decides what follows.
Duration Supervisor::plan_hold(const LocalChild& child, Rest& rest) const {
  rest.limit = nullptr;
  const auto usual = std::exchange(rest.is_first, false) ? kFirstHold : kLaterHold;
  if (store_lost_ && child.durable()) {
    rest.limit = "shutdown_timeout";
    return shutdown_timeout(child);
  }
  if (!awaits_handlers(child)) return usual;
  if (exits_at_ != kNever) {
    const Duration whole = ctx_.config.drain_timeout;
    const Duration left = exits_at_ - ctx_.now;
    if (left - usual > whole / 2) return usual;
    if (rest.patient) return whole;  // it ends with its node
    rest.limit = "drain_timeout";
    return std::max<Duration>(last_handover() - ctx_.now, kShortestPhase);
  }
  if (ctx_.now - rest.since < ctx_.config.max_move_delay) return usual;
  if (std::exchange(rest.has_held_long, true) && rest.patient) return usual;
  if (!rest.patient) rest.limit = "max_move_delay";
  return std::max(kLongHold, shutdown_timeout(child));
}

/// A handler may wait for a message that was held back, or for a sent one, which no attempt lets in. The
/// pauses grow, so that a worker that waits for long is seldom disturbed.
void Supervisor::pause_resting(const LocalChild& child, std::string why) {
  auto& rest = resting_.at(child.serial);
  rest.why = std::move(why);
  const auto longest = exits_at_ != kNever || store_lost_ ? kShortestPhase : kLongestPause;
  enter(child.serial, Rest::Phase::pausing,
        std::clamp<Duration>((ctx_.now - rest.since) / 4, kShortestPhase, longest));
}

void Supervisor::on_exiting(Time at) {
  exits_at_ = at;
  hurry_rests();
}

Time Supervisor::last_handover() const {
  PH_CHECK(is_exiting());
  return exits_at_ - std::min(kToHandOver, Duration(ctx_.config.drain_timeout) / 10);
}

void Supervisor::set_store_lost(bool lost) {
  if (std::exchange(store_lost_, lost) != lost) hurry_rests();
}

/// The time limit has changed: pauses end, and holds are planned again.
void Supervisor::hurry_rests() {
  for (auto& [serial, rest] : resting_) {
    const auto* child = running_as(serial);
    if (rest.phase == Rest::Phase::pausing) enter(serial, rest.phase, {});
    if (rest.phase != Rest::Phase::holding || child == nullptr) continue;
    rest.is_first = true;
    enter(serial, rest.phase, plan_hold(*child, rest));
  }
}

/// What it had not begun waits for its next life, before all that comes later: nothing new is sent to a row
/// that says moving.
void Supervisor::on(event::WorkerFrozen& frozen) {
  auto* child = running_as(frozen.serial);
  if (child == nullptr) return;
  child->consented = false;
  if (child->resting && child->state == LocalState::running) {
    if (!frozen.frozen && !frozen.deferred && awaits_handlers(*child) && resting_.contains(frozen.serial))
      return pause_resting(*child, std::move(frozen.why));
    child->resting = false;
    resting_.erase(frozen.serial);
    if (!frozen.frozen) return events_.on_restless(*child, frozen.why);
    stop(child->uid, StopReason::move);
  }
  if (!frozen.frozen) {
    if (child->state == LocalState::running) events_.on_freeze_failed(*child, frozen);
    return;
  }
  auto leftovers = std::move(frozen.leftovers);
  if (const auto back = came_back_.find(frozen.serial); back != came_back_.end()) {
    std::move(back->second.begin(), back->second.end(), std::back_inserter(leftovers));
    came_back_.erase(back);
  }
  if (child->state != LocalState::running) {
    if (!leftovers.empty()) came_back_[frozen.serial] = std::move(leftovers);  // its end is on its way
    return;
  }
  const auto id = child->spec->spec.id;
  child->state = LocalState::frozen;
  write_row(*child, InstanceState::moving);
  events_.on_frozen(*child, frozen);
  if (!leftovers.empty()) events_.on_undelivered(std::move(leftovers), id);
}

void Supervisor::retire(const Uid& uid, std::shared_ptr<const Bytes> state) {
  auto& child = *find(uid);
  PH_CHECK(child.state == LocalState::frozen && child.retirement == Retirement::none);
  child.retirement = Retirement::begun;
  const auto reader = only_keeps_state(child) ? NextState::Reader::keeper : NextState::Reader::worker;
  set_next_state(uid, {std::move(state), reader, !child.has_worked()});
  ctx_.emit(effect::StopWorker{child.serial, StopReason::move});
}

bool Supervisor::has_unused_state(const LocalChild& child) const {
  const bool waits = child.state == LocalState::backoff || child.state == LocalState::failed;
  return waits && next_states_.contains(child.uid);
}

bool Supervisor::only_keeps_state(const LocalChild& child) const {
  const auto next = next_states_.find(child.uid);
  return next != next_states_.end() && next->second.reader == NextState::Reader::keeper;
}

std::shared_ptr<const Bytes> Supervisor::freeze_unused(const Uid& uid) {
  auto& child = *find(uid);
  PH_CHECK(child.state == LocalState::backoff);
  end_backoff(child);
  child.state = LocalState::frozen;
  child.retirement = Retirement::done;
  write_row(child, InstanceState::moving);
  return next_states_.at(uid).bytes;
}

/// However the worker has ended, its state is saved. A child that was thawed meanwhile starts again.
void Supervisor::on_retired_down(LocalChild& child, event::WorkerDown& down) {
  const auto id = child.spec->spec.id;
  child.retirement = Retirement::done;
  if (std::exchange(child.renewed, false))
    revive(child);
  else
    events_.on_retired(child);
  if (!down.leftovers.empty()) events_.on_undelivered(std::move(down.leftovers), id);
}

void Supervisor::revive(LocalChild& child) {
  end_demotion(child);
  ++child.restarts;
  child.retirement = Retirement::none;
  launch(child, StartReason::move);
  child.reason = RunReason::restart;  // it has not arrived from another node
  write_row(child, InstanceState::restarting);
}

void Supervisor::thaw(LocalChild& child, std::uint64_t epoch) {
  if (child.state != LocalState::frozen) return;
  if (epoch != 0) child.epoch = epoch;
  if (child.retirement == Retirement::done) return revive(child);
  if (child.retirement == Retirement::begun) {
    child.state = LocalState::stopping;
    child.stop_reason = StopReason::move;
    child.renewed = true;
    return write_row(child, InstanceState::restarting);
  }
  child.state = LocalState::running;
  ctx_.emit(effect::ResumeWorker{child.serial, child.generation(ctx_.self())});
  write_row(child, child.demoting ? InstanceState::moving : InstanceState::running);
  const auto uid = child.uid;
  events_.on_thawed(child);
  if (auto* still = find(uid)) move_to_host(*still);
}

void Supervisor::prepare(const Child& child, std::uint64_t epoch, Role role, NextState state) {
  if (by_uid_.contains(child.uid)) return;
  auto& local = add(child, epoch, role);
  local.only_prepared = true;
  const bool builds_now = state.reader != NextState::Reader::nobody;
  set_next_state(local.uid, std::move(state));
  if (builds_now) return launch(local, StartReason::move);
  local.state = LocalState::prepared;
  local.retirement = Retirement::done;
  events_.on_prepared(local);
}

bool Supervisor::is_prepared(const Uid& uid) const {
  const auto number = by_uid_.find(uid);
  return number != kNoNumber && (children_[number].only_prepared || children_[number].is_successor);
}

void Supervisor::succeed(LocalChild& child, NextState state) {
  child.is_successor = true;
  if (state.bytes == nullptr) return;
  set_next_state(child.uid, std::move(state));
  stop_to_renew(child, StopReason::move);
}

void Supervisor::end_succession(const Uid& uid) {
  if (auto* child = find(uid)) child->is_successor = false;
}

void Supervisor::fail_succession(LocalChild& child, const std::string& why, bool state_refused) {
  child.is_successor = false;
  events_.on_prepare_failed(child, why, state_refused);
}

/// A successor whose worker ends is none any more. True: it did not start with the state, and goes on without
/// it; that is no crash of its own.
bool Supervisor::refuses_state(LocalChild& child, const event::WorkerDown& down) {
  if (!child.is_successor) return false;
  next_states_.erase(child.uid);
  fail_succession(child, down.why, down.state_refused);
  return child.state == LocalState::starting && down.exit == WorkerExit::start_failed;
}

void Supervisor::step_back(LocalChild& child) {
  child.role = Role::passive;
  if (child.retirement == Retirement::none) tell_role(child, Role::passive);  // its first turn
  thaw(child, 0);
}

void Supervisor::on(const event::WorkerPrepared& prepared) {
  const auto* child = running_as(prepared.serial);
  if (child != nullptr && child->state == LocalState::prepared) events_.on_prepared(*child);
}

void Supervisor::activate(LocalChild& child) {
  if (child.state != LocalState::prepared) return;
  child.only_prepared = false;
  if (std::exchange(child.retirement, Retirement::none) == Retirement::done) {
    launch(child, StartReason::move);
    return write_row(child, InstanceState::starting);
  }
  child.state = LocalState::starting;
  write_row(child, InstanceState::starting);
  ctx_.emit(effect::ResumeWorker{child.serial, child.generation(ctx_.self())});
}

}  // namespace processhub::protocol
