// The steps of Supervisor for a child that moves with its state: frozen at its source, prepared at its
// target.
#include <iterator>
#include <utility>

#include "core/protocol/children/supervisor.hpp"

namespace processhub::protocol {

namespace {
/// For so long a resting worker takes all messages, and its calls get the traces by which it knows its
/// callbacks.
constexpr Duration kServesOn = std::chrono::milliseconds(1'500);
}  // namespace

void Supervisor::stop_at_rest(const Uid& uid, bool patient) {
  auto* child = find(uid);
  if (child == nullptr || !(child->saves() || child->consented) || child->state != LocalState::running)
    return stop(uid, StopReason::move);
  if (std::exchange(child->resting, true)) return;
  freeze(*child, false, false);
  rests_.emplace(ctx_.now + kServesOn, Rest{child->serial, patient || child->consented});
}

void Supervisor::go_on_resting(Rest rest) {
  auto* child = running_as(rest.serial);
  if (child == nullptr || child->state != LocalState::running) return;
  if (!std::exchange(rest.held, true)) {
    freeze(*child, false, true);
    rests_.emplace(ctx_.now + (rest.patient ? kServesOn : shutdown_timeout(*child)), rest);
  } else if (rest.patient) {
    cancel_freeze(*child);
  } else {
    ctx_.note(LogPart::moves, LogLevel::warn,
              "moves with open calls, which did not end within shutdown_timeout", child->spec->spec.id);
    stop(child->uid, StopReason::move);
  }
}

/// What it had not begun waits for its next life, before all that comes later: nothing new is sent to a row
/// that says moving.
void Supervisor::on(event::WorkerFrozen& frozen) {
  auto* child = running_as(frozen.serial);
  if (child == nullptr) return;
  child->consented = false;
  if (child->resting && child->state == LocalState::running) {
    child->resting = false;
    if (frozen.deferred)
      std::erase_if(rests_, [&](const auto& rest) { return rest.second.serial == frozen.serial; });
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

void Supervisor::thaw(LocalChild& child, std::uint64_t epoch) {
  if (child.state != LocalState::frozen) return;
  if (epoch != 0) child.epoch = epoch;
  child.state = LocalState::running;
  ctx_.emit(effect::ResumeWorker{child.serial, child.generation(ctx_.self())});
  write_row(child, child.demoting ? InstanceState::moving : InstanceState::running);
  const auto uid = child.uid;
  events_.on_thawed(child);
  if (auto* still = find(uid)) move_to_host(*still);
}

void Supervisor::prepare(const Child& child, std::uint64_t epoch, Role role,
                         std::shared_ptr<const Bytes> state, bool keep_state) {
  if (by_uid_.contains(child.uid)) return;
  auto& local = add(child, epoch, role);
  local.only_prepared = true;
  ++prepared_;
  launch(local, StartReason::move, std::move(state), keep_state);
}

bool Supervisor::is_prepared(const Uid& uid) const {
  if (successors_.contains(uid)) return true;
  if (prepared_ == 0) return false;
  const auto number = by_uid_.find(uid);
  return number != kNoNumber && children_[number].only_prepared;
}

void Supervisor::succeed(LocalChild& child, std::shared_ptr<const Bytes> state, bool keep_state) {
  const bool renews = state != nullptr;
  successors_[child.uid] = {std::move(state), keep_state};
  if (renews) stop_to_renew(child, StopReason::move);
}

/// A successor whose worker ends is none any more. True: it did not start with the state, and goes on without
/// it; that is no crash of its own.
bool Supervisor::refuses_state(const LocalChild& child, const event::WorkerDown& down) {
  if (successors_.erase(child.uid) == 0) return false;
  events_.on_prepare_failed(child, down.why, down.state_refused);
  return child.state == LocalState::starting && down.exit == WorkerExit::start_failed;
}

void Supervisor::step_back(LocalChild& child) {
  child.role = Role::passive;
  tell_role(child, Role::passive);  // its first turn
  thaw(child, 0);
}

void Supervisor::on(const event::WorkerPrepared& prepared) {
  const auto* child = running_as(prepared.serial);
  if (child != nullptr && child->state == LocalState::prepared) events_.on_prepared(*child);
}

void Supervisor::activate(LocalChild& child) {
  if (child.state != LocalState::prepared) return;
  child.only_prepared = false;
  --prepared_;
  child.state = LocalState::starting;
  write_row(child, InstanceState::starting);
  ctx_.emit(effect::ResumeWorker{child.serial, child.generation(ctx_.self())});
}

}  // namespace processhub::protocol
