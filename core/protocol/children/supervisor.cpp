#include "core/protocol/children/supervisor.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/mutation.hpp"
#include "core/protocol/children/stored_spec.hpp"

namespace processhub::protocol {

namespace {
/// A new owner asks for its child several times within this pause.
constexpr Duration kAwaitsMove = std::chrono::seconds(2);
}  // namespace

LocalChild* Supervisor::find(const Uid& uid) {
  const auto number = by_uid_.find(uid);
  return number == kNoNumber ? nullptr : &children_[number];
}

const LocalChild* Supervisor::find_serial(std::uint64_t serial) const {
  const auto number = by_serial_.find(key_of(serial));
  return number == kNoNumber ? nullptr : &children_[number];
}

LocalChild* Supervisor::running_as(std::uint64_t serial) {
  const auto number = by_serial_.find(key_of(serial));
  return number == kNoNumber ? nullptr : &children_[number];
}

std::vector<Uid> Supervisor::all() const {
  std::vector<Uid> out;
  out.reserve(count());
  for (std::uint32_t n = 0; n < children_.end(); ++n)
    if (const auto& uid = children_[n].uid) out.push_back(uid);
  std::sort(out.begin(), out.end());
  return out;
}

void Supervisor::tell_saves(bool tell) {
  if (std::exchange(tells_saves_, tell) || !tell) return;
  for (const auto& uid : all())
    if (find(uid)->saves()) stop(uid, StopReason::move);
}

Duration Supervisor::shutdown_timeout(const LocalChild& child) const {
  const auto& own = child.spec->spec.kind->shutdown_timeout;
  return own ? Duration(*own) : Duration(ctx_.config.shutdown_timeout);
}

void Supervisor::write_row(const LocalChild& child, InstanceState state) {
  bool worker = state == InstanceState::running || state == InstanceState::stopping || child.demoting;
  registry_sync_.set_row(
      {child.uid, child.epoch, child.restarts, child.role, state, worker ? child.serial : 0, child.reason});
}

namespace {
RunReason run_reason(StartReason reason) {
  switch (reason) {
    case StartReason::first:
      return RunReason::start;
    case StartReason::restart:
    case StartReason::activation:
      return RunReason::restart;
    case StartReason::takeover:
      return RunReason::takeover;
    case StartReason::move:
      return RunReason::move;
  }
  return RunReason::start;
}
}  // namespace

void Supervisor::set_next_state(const Uid& uid, NextState state) {
  if (state.bytes == nullptr)
    next_states_.erase(uid);
  else
    next_states_[uid] = std::move(state);
}

void Supervisor::launch(LocalChild& child, StartReason reason) {
  if (child.serial != 0) by_serial_.erase(key_of(child.serial));
  child.serial = ++last_serial_;
  child.resting = false;
  child.reason = run_reason(reason);
  child.state = child.only_prepared ? LocalState::prepared : LocalState::starting;
  by_serial_.set(key_of(child.serial), child.number);
  effect::StartWorker start;
  start.serial = child.serial;
  start.uid = child.uid;
  start.spec = child.spec;
  start.generation = child.generation(ctx_.self());
  start.role = child.role;
  start.reason = reason;
  start.shutdown_timeout = shutdown_timeout(child);
  start.prepare = child.only_prepared;
  if (const auto next = next_states_.find(child.uid); next != next_states_.end()) {
    start.state = next->second.bytes;
    start.keep_state = next->second.reader == NextState::Reader::keeper;
    child.worked_since = next->second.is_unused ? kNever : Time::zero();
  } else {
    child.worked_since = kNever;
  }
  const auto& kind = *child.spec->spec.kind;
  start.hosted = child.hosted = kind.hosted || isolated_.contains(kind.type);
  if (child.is_entity()) {
    events_.on_activating(start);
  } else if (child.durable()) {
    start.stored_spec = stored_spec(*child.spec);
    start.tells_saves = tells_saves_;
  }
  ctx_.emit(std::move(start));
}

/// After a crash. A state that came with the child is kept until a worker has started with it.
void Supervisor::relaunch(LocalChild& child) {
  launch(child, next_states_.contains(child.uid) ? StartReason::move : StartReason::restart);
}

LocalChild& Supervisor::add(const Child& child, std::uint64_t epoch, Role role) {
  PH_CHECK(child.spec);
  PH_CHECK_COSTLY(!by_uid_.contains(child.uid));
  const auto number = children_.take();
  auto& local = children_[number];
  local.number = number;
  local.uid = child.uid;
  local.spec = child.spec;
  local.epoch = epoch;
  local.role = role;
  by_uid_.set(local.uid, number);
  return local;
}

void Supervisor::start(const Child& child, std::uint64_t epoch, Role role, StartReason reason, bool unseen) {
  if (by_uid_.contains(child.uid)) return;
  auto& local = add(child, epoch, role);
  local.unseen = unseen;
  auto brought = brought_.extract(child.uid);
  if (!brought.empty()) local.restarts = brought.mapped().restarts + 1;  // later than there
  if (!unseen) write_row(local, InstanceState::starting);
  if (!brought.empty()) set_next_state(local.uid, {std::move(brought.mapped().state)});
  launch(local, brought.empty() ? reason : StartReason::move);
}

void Supervisor::stop(const Uid& uid, StopReason reason, effect::Teardown teardown) {
  auto* child = find(uid);
  if (child == nullptr) return;
  const bool ends = std::exchange(child->renewed, false);  // by a restart, and now for good
  // A restart waits for the store without a limit, and this stop must not.
  if (child->state == LocalState::stopping && child->stop_reason == StopReason::restart &&
      reason != StopReason::restart && child->durable())
    ctx_.emit(effect::StopWorker{child->serial, reason, teardown});
  if (child->state == LocalState::stopping && !ends) return;
  child->stop_reason = reason;
  const auto retirement = std::exchange(child->retirement, Retirement::none);
  if (retirement == Retirement::done) {
    child->state = LocalState::stopping;
    return forget(*child, {});
  }
  if (child->state == LocalState::backoff || child->state == LocalState::failed) {
    end_backoff(*child);
    return forget(*child, {});
  }
  bool listed =
      !(child->unseen && child->state == LocalState::starting && (child->is_entity() || lives(uid))) &&
      !child->only_prepared;
  child->state = LocalState::stopping;
  child->demoting = false;
  if (listed) write_row(*child, reason == StopReason::move ? InstanceState::moving : InstanceState::stopping);
  if (!ends && retirement == Retirement::none) ctx_.emit(effect::StopWorker{child->serial, reason, teardown});
}

bool Supervisor::restart(const Uid& uid) {
  auto* child = find(uid);
  if (child == nullptr) return false;
  if (child->renewed) return true;
  if (child->state == LocalState::backoff) {
    end_backoff(*child);
    relaunch(*child);
    return true;
  }
  if (child->state != LocalState::running) return false;
  next_states_.erase(uid);
  if (child->is_successor) fail_succession(*child, "it is being restarted manually", false);
  stop_to_renew(*child, StopReason::restart);
  return true;
}

/// Its worker ends, and another one starts in its place.
void Supervisor::stop_to_renew(LocalChild& child, StopReason reason, effect::Teardown teardown) {
  child.state = LocalState::stopping;
  child.stop_reason = reason;
  PH_CHECK(!child.renewed);
  child.renewed = true;
  write_row(child, InstanceState::restarting);
  ctx_.emit(effect::StopWorker{child.serial, reason, teardown});
}

void Supervisor::isolate(const std::string& type, effect::Teardown teardown) {
  auto& strictest = isolated_[type];
  strictest = std::max(strictest, teardown);
  for (const auto& uid : all())
    if (auto* child = find(uid)) move_to_host(*child);
}

/// If it runs on a thread although its type is isolated. A child in any other state is checked when it runs.
void Supervisor::move_to_host(LocalChild& child) {
  if (isolated_.empty() || child.hosted || child.state != LocalState::running) return;
  const auto isolated = isolated_.find(child.spec->spec.kind->type);
  if (isolated == isolated_.end()) return;
  if (child.is_entity()) return stop(child.uid, StopReason::move, isolated->second);
  if (child.is_successor) fail_succession(child, "it moves into a host", false);
  child.reason = RunReason::move;
  stop_to_renew(child, StopReason::move, isolated->second);
}

void Supervisor::renew(LocalChild& child, event::WorkerDown& down) {
  const auto& id = child.spec->spec.id;
  end_demotion(child);  // not earlier: the worker that has ended may have been active to the last
  ++child.restarts;
  if (child.stop_reason == StopReason::restart) {
    ctx_.note(LogPart::children, LogLevel::info,
              "restarted manually" + (down.why.empty() ? std::string() : " (" + down.why + ")"), id);
    ctx_.hook(hook::ChildRestarted{id, {ctx_.self(), last_serial_ + 1}, "restarted manually"});
    launch(child, StartReason::restart);
  } else if (child.durable()) {  // promoted
    launch(child, child.reason == RunReason::move ? StartReason::move : StartReason::takeover);
  } else {
    if (!next_states_.contains(child.uid))
      set_next_state(child.uid, {.bytes = down.state, .is_unused = !child.has_worked()});
    relaunch(child);
  }
  if (!down.leftovers.empty()) events_.on_undelivered(std::move(down.leftovers), id);
}

void Supervisor::stop_all(StopReason reason) {
  for (const auto& uid : all()) stop(uid, reason);
}

/// Each turn that is no read is saved, so also one that gives a worker the role that it has.
std::uint32_t Supervisor::save_again(std::uint32_t from) {
  constexpr std::uint32_t kAtOnce = 1'000;
  for (auto n = from; n < children_.end(); ++n) {
    if (n - from == kAtOnce) return n;
    if (const auto& child = children_[n]; child.uid && child.saves())
      ctx_.emit(effect::SetRole{child.serial, child.generation(ctx_.self()), child.role, false});
  }
  return kNoNumber;
}

bool Supervisor::lives(const Uid& uid) const {
  const auto* known = registry_.find(uid);
  return known != nullptr && known->spec;
}

void Supervisor::forget(LocalChild& child, std::vector<PostedMessage> leftovers) {
  by_uid_.erase(child.uid);
  if (child.serial != 0) by_serial_.erase(key_of(child.serial));
  next_states_.erase(child.uid);
  const auto ended = std::move(child);
  children_.give_back(ended.number);
  const bool live = lives(ended.uid);
  if (ended.only_prepared) return events_.on_stopped(ended, std::move(leftovers));
  // While the spec lives the row stays as `released`: it says which generation ended here.
  const bool moves = ended.state == LocalState::stopping && ended.stop_reason == StopReason::move;
  registry_sync_.set_row({ended.uid, live ? ended.epoch : 0, live ? ended.restarts : 0, Role::none,
                          InstanceState::released, 0, moves ? RunReason::move : RunReason::start});
  events_.on_stopped(ended, std::move(leftovers));
}

void Supervisor::on(const event::WorkerUp& up) {
  auto* known = running_as(up.serial);
  if (known == nullptr) return;
  if (!only_keeps_state(*known)) next_states_.erase(known->uid);
  if (known->state != LocalState::starting) return;
  auto& child = *known;
  child.state = LocalState::running;
  child.may_defer_moves = up.may_defer_moves;
  retries_.on_up(child.uid, crash_window(child));
  write_row(child, InstanceState::running);
  const auto uid = child.uid;
  events_.on_running(child);
  if (auto* still = isolated_.empty() ? nullptr : find(uid)) move_to_host(*still);
}

void Supervisor::on(const event::WorkerUsed& used) {
  if (auto* child = running_as(used.serial)) child->worked_since = std::min(child->worked_since, ctx_.now);
}

/// A frozen worker gets its generation when it is thawed.
void Supervisor::raise_epoch(LocalChild& child, std::uint64_t epoch) {
  const auto* row = registry_.find(child.uid)->entry_of(ctx_.self());
  PH_CHECK(epoch > child.epoch && row != nullptr);
  child.epoch = epoch;
  if (child.state == LocalState::running || child.state == LocalState::starting)
    ctx_.emit(effect::SetRole{child.serial, child.generation(ctx_.self()), child.role, false});
  write_row(child, row->state);
}

void Supervisor::tell_role(const LocalChild& child, Role role) {
  effect::SetRole told;
  told.serial = child.serial;
  told.generation = child.generation(ctx_.self());
  told.role = role;
  told.tell = signals_ == RoleSignal::all || (signals_ == RoleSignal::active && role == Role::active) ||
              (signals_ == RoleSignal::passive && role == Role::passive);
  ctx_.emit(effect::SetRole{told});
}

void Supervisor::promote(LocalChild& child, std::uint64_t epoch) {
  if (child.state != LocalState::running) return;
  child.is_successor = false;
  child.epoch = epoch;
  child.role = Role::active;
  child.reason = RunReason::promotion;
  tell_role(child, Role::active);
  write_row(child, InstanceState::running);
}

void Supervisor::promote_anew(LocalChild& child, std::uint64_t epoch, StartReason reason) {
  PH_CHECK(child.durable());
  child.epoch = epoch;
  child.role = Role::active;
  child.reason = run_reason(reason);
  stop_to_renew(child, StopReason::move);
}

void Supervisor::await_removal(LocalChild& child) {
  child.ended = true;
  write_row(child, InstanceState::stopping);  // nothing new is sent to it
}

void Supervisor::demote(LocalChild& child) {
  if (child.state != LocalState::running || child.demoting) return;
  if (child.durable()) return stop_at_rest(child.uid, false);
  child.demoting = true;
  tell_role(child, Role::passive);
  write_row(child, InstanceState::moving);  // nothing new is sent to it
}

void Supervisor::on(const event::RoleTaken& taken) {
  auto* child = running_as(taken.serial);
  if (child == nullptr || child->state != LocalState::running || !child->demoting ||
      taken.role != Role::passive)
    return;
  end_demotion(*child);
  write_row(*child, InstanceState::running);
}

/// Its worker has taken the role, or its next life starts with it.
void Supervisor::end_demotion(LocalChild& child) {
  if (child.demoting) child.role = Role::passive;
  child.demoting = false;
}

Duration Supervisor::crash_window(const LocalChild& child) const {
  return child.spec->spec.kind->max_seconds.value_or(ctx_.config.max_seconds);
}

/// Returns how many crashes count now: those within the window, or with `keeps_earlier` also those before it.
std::size_t Supervisor::count_crash(LocalChild& child, bool keeps_earlier) {
  if (!child.crashes) child.crashes = std::make_unique<LocalChild::Crashes>();
  auto& times = child.crashes->times;
  times.push_back(ctx_.now);
  if (!keeps_earlier) std::erase_if(times, [&](Time at) { return ctx_.now - at > crash_window(child); });
  return times.size();
}

void Supervisor::fail(LocalChild& child, const std::string& note, const std::string& why) {
  child.state = LocalState::failed;
  write_row(child, InstanceState::failed);
  ctx_.note(LogPart::children, LogLevel::error, note + " (" + why + ")", child.spec->spec.id);
  events_.on_failed(child, why);
}

/// A child that is not here any more, because of a lost quorum for example, starts as after a manual restart.
void Supervisor::try_again(const Uid& uid) {
  const auto* known = registry_.find(uid);
  if (known == nullptr || !known->spec || !known->value->failed || known->value->failed_at != ctx_.self())
    return;
  registry_sync_.set_value(uid, known->value->without_failure(ctx_.self()));
  auto* child = find(uid);
  if (child == nullptr || child->state != LocalState::failed || child->ended) return;
  ++child->restarts;
  ctx_.hook(hook::ChildRestarted{
      child->spec->spec.id, {ctx_.self(), last_serial_ + 1}, "tried again after a failure"});
  restart_now(*child);
}

void Supervisor::restart_now(LocalChild& child) {
  write_row(child, InstanceState::restarting);
  relaunch(child);
}

void Supervisor::on_crash(LocalChild& child, const event::WorkerDown& down) {
  // A transaction can also fail without an exception, by awaiting after finish(). A worker that has not taken
  // the passive role yet has crashed as the active one.
  if (!down.undone && (down.has_thrown || !down.in_retry)) events_.on_crashed(child);
  end_demotion(child);
  if (down.undone) {
    ++child.restarts;
    return restart_now(child);
  }
  if (!down.is_bystander) ++ctx_.stats.worker_crashes;
  if (mutated(Mutation::drops_unused_state)) next_states_.erase(child.uid);
  const auto& id = child.spec->spec.id;
  if (child.spec->spec.kind->restart == Restart::temporary) {
    ctx_.note(LogPart::children, LogLevel::warn, "crashed and is temporary: removed (" + down.why + ")", id);
    child.state = LocalState::failed;  // no worker is left that the removal could wait for
    return events_.on_finished(child, false);
  }
  const auto& kind = *child.spec->spec.kind;
  const auto limit = kind.max_restarts ? kind.max_restarts : ctx_.config.max_restarts;
  const bool is_retried = !limit && kind.restart == Restart::permanent && !down.state_refused;
  const bool never_ran = down.exit == WorkerExit::start_failed;
  // Slow failures to start would never fill the window, and the backoff would never grow.
  if (!down.in_retry && !down.is_uncounted &&
      (count_crash(child, !limit && never_ran) > limit.value_or(kDefaultMaxRestarts) ||
       retries_.is_failing(child.uid))) {
    child.is_tried_elsewhere = is_retried || (never_ran && (child.durable() || has_unused_state(child)));
    is_retried ? retries_.on_failed(child.uid) : retries_.forget(child.uid);
    return fail(child,
                is_retried ? "failed, and is tried again after a backoff" : "failed, crashed too often",
                down.why);
  }
  if (!mutated(Mutation::restart_keeps_generation)) ++child.restarts;
  ctx_.note(LogPart::children, LogLevel::warn,
            (down.is_bystander ? "restarted (" : "crashed and restarted (") + down.why + ")", id);
  ctx_.hook(hook::ChildRestarted{id, {ctx_.self(), last_serial_ + 1}, down.why});
  restart_in_place(child);
}

/// At once when it is the first time in its window, else after a pause that grows.
void Supervisor::restart_in_place(LocalChild& child) {
  const auto ends = child.crashes ? child.crashes->times.size() : 0;
  if (awaits_move(child)) return back_off(child, kAwaitsMove);
  ends <= 1 ? restart_now(child) : back_off(child, backoff_after(ends, ctx_.config));
}

/// Only a child without a worker can give its unused state away.
bool Supervisor::awaits_move(const LocalChild& child) const {
  const auto* known = next_states_.contains(child.uid) ? registry_.find(child.uid) : nullptr;
  return known != nullptr && !known->owners().empty() && !known->has_owner(ctx_.self());
}

void Supervisor::retry(LocalChild& child) {
  PH_CHECK(child.state == LocalState::failed);
  if (const auto& value = *registry_.find(child.uid)->value; value.failed)
    registry_sync_.set_value(child.uid, value.without_failure(ctx_.self()));
  ++child.restarts;
  awaits_move(child) ? back_off(child, kAwaitsMove) : restart_now(child);
}

void Supervisor::back_off(LocalChild& child, Duration pause) {
  if (!child.crashes) child.crashes = std::make_unique<LocalChild::Crashes>();
  PH_CHECK(child.crashes->restart_at == kNever);
  child.state = LocalState::backoff;
  child.crashes->restart_at = ctx_.now + pause;
  backoff_[{child.crashes->restart_at, child.uid}] = &child;
  write_row(child, InstanceState::restarting);
}

void Supervisor::end_backoff(LocalChild& child) {
  if (child.crashes) backoff_.erase({std::exchange(child.crashes->restart_at, kNever), child.uid});
}

void Supervisor::on(event::Undelivered& back) {
  const auto* local = running_as(back.serial);
  // In these its worker has told what it left, and will tell nothing more.
  const auto has_told = [](LocalState state) {
    return state == LocalState::frozen || state == LocalState::backoff || state == LocalState::failed;
  };
  if (local != nullptr && !has_told(local->state))
    return came_back_[back.serial].push_back(std::move(back.message));
  const auto* child = registry_.find(back.child);
  std::vector<PostedMessage> messages;
  messages.push_back(std::move(back.message));
  const auto id =
      child != nullptr && child->spec ? child->spec->spec.id : ended_activations_.use(back.child, ctx_.now);
  events_.on_undelivered(std::move(messages), id.empty() ? back.child.str() : id);
}

/// They come after what the worker had in its mailbox.
void Supervisor::add_what_came_back(event::WorkerDown& down) {
  const auto found = came_back_.find(down.serial);
  if (found == came_back_.end()) return;
  std::move(found->second.begin(), found->second.end(), std::back_inserter(down.leftovers));
  came_back_.erase(found);
}

void Supervisor::on(event::WorkerDown& down) {
  auto* known = running_as(down.serial);
  if (known == nullptr) return;
  add_what_came_back(down);
  if (known->retirement != Retirement::none) return on_retired_down(*known, down);
  if (!known->is_entity()) return on_child_down(*known, down);
  ended_activations_.use(known->uid, ctx_.now) = known->spec->spec.id;
  events_.on_activation_down(*known, down);
  forget(*known, std::move(down.leftovers));
}

void Supervisor::on_child_down(LocalChild& child, event::WorkerDown& down) {
  if (child.only_prepared && child.state == LocalState::prepared)
    events_.on_prepare_failed(child, down.why, down.state_refused);
  // An exception counts, and so does the worker's own end, also if a stop was on its way.
  const bool threw = down.has_thrown && !down.undone && child.state == LocalState::stopping &&
                     child.stop_reason != StopReason::conflict && lives(child.uid);
  const bool is_fatal = threw && child.spec->spec.kind->restart == Restart::temporary;
  if (threw && !is_fatal) events_.on_crashed(child);
  const bool ended = is_fatal || is_own_end(down.exit);
  const bool renewed = std::exchange(child.renewed, false);
  if (down.exit == WorkerExit::displaced) {
    events_.on_displaced(child, down);
    return forget(child, std::move(down.leftovers));
  }
  if (renewed && !ended) return renew(child, down);
  if (refuses_state(child, down)) return renew(child, down);
  const bool for_good = ends_child(down.exit, child.spec->spec.kind->restart);
  // Also if it was told to move meanwhile: it must not go on elsewhere.
  const bool to_remove = is_fatal || (for_good && lives(child.uid));
  if ((child.state == LocalState::stopping && !renewed && !to_remove) || child.only_prepared)
    return forget(child, std::move(down.leftovers));
  auto id = child.spec->spec.id;  // the child may be gone after its event
  switch (down.exit) {
    case WorkerExit::start_failed:
      if (child.unseen && child.restarts == 0) {
        child.state = LocalState::failed;
        child.unstarted = std::make_unique<std::string>(down.why);
        write_row(child, InstanceState::failed);
        events_.on_start_failed(child, down.why);
      } else {
        child.state = LocalState::failed;
        on_crash(child, down);
      }
      break;
    case WorkerExit::finished:
    case WorkerExit::stop_self:
    case WorkerExit::erase_self:
      on_own_end(child, down.exit);
      break;
    case WorkerExit::crashed:
    case WorkerExit::stopped:
    case WorkerExit::displaced:  // seen to above
      child.state = LocalState::failed;
      on_crash(child, down);
      break;
  }
  if (!down.leftovers.empty()) events_.on_undelivered(std::move(down.leftovers), id);
}

void Supervisor::on_own_end(LocalChild& child, WorkerExit exit) {
  if (!ends_child(exit, child.spec->spec.kind->restart)) {
    end_demotion(child);
    ++child.restarts;
    count_crash(child, false);  // it never fails by that, but does not spin either
    return restart_in_place(child);
  }
  if (child.durable() && exit != WorkerExit::erase_self) {
    child.is_tried_elsewhere = false;
    return fail(child, "failed",
                std::string("it is durable, so ") +
                    (exit == WorkerExit::finished ? "finish()" : "stop_self()") +
                    " keeps its stored state; call erase_self() to end it for good");
  }
  child.state = LocalState::failed;  // nothing runs; the removal that follows forgets it
  events_.on_finished(child, exit == WorkerExit::erase_self);
}

void Supervisor::tick() {
  ended_activations_.expire(ctx_.now);
  while (!backoff_.empty() && backoff_.begin()->first.first <= ctx_.now) {
    auto* child = backoff_.begin()->second;
    PH_CHECK(child->state == LocalState::backoff &&
             child->crashes->restart_at == backoff_.begin()->first.first);
    end_backoff(*child);
    relaunch(*child);
  }
  while (const auto uid = retries_.take_due()) try_again(*uid);
  while (!rests_.empty() && rests_.begin()->first <= ctx_.now)
    go_on_resting(rests_.extract(rests_.begin()).mapped());
}

Time Supervisor::next_deadline() const {
  return std::min({backoff_.empty() ? kNever : backoff_.begin()->first.first,
                   rests_.empty() ? kNever : rests_.begin()->first, retries_.next_deadline()});
}

}  // namespace processhub::protocol
