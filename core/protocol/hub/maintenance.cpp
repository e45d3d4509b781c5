#include "core/protocol/hub/maintenance.hpp"

namespace processhub::protocol {

Maintenance::Maintenance(Context& context, Membership& membership, Supervisor& supervisor,
                         Placement& placement, StaticChildren& statics, Settlement& settlement,
                         const Departure& departure, MaintenanceEvents& events)
    : ctx_(context),
      membership_(membership),
      supervisor_(supervisor),
      placement_(placement),
      statics_(statics),
      settlement_(settlement),
      departure_(departure),
      events_(events) {}

Result<void> Maintenance::operate(event::OperatorAction what) {
  switch (what) {
    case event::OperatorAction::freeze:
    case event::OperatorAction::unfreeze:
      if ((what == event::OperatorAction::freeze) != moves_held()) note_freeze(freeze_ + 1);
      return {};
    case event::OperatorAction::drain:
      return drain();
    case event::OperatorAction::apply_files:
      statics_.apply();
      return {};
    case event::OperatorAction::undrain:
      break;
  }
  undrain();
  return {};
}

Result<void> Maintenance::drain() {
  if (drained_ || departure_.leaving()) return {};
  if (!membership_.joined()) return {ErrorCode::refused, "this node has not joined yet"};
  const auto view = membership_.eligible_view();
  if (view.members.size() < 2) return {ErrorCode::refused, "no other node can take this node's children"};
  drained_ = true;
  drained_since_ = ctx_.now;
  ctx_.log(LogPart::hub, LogLevel::info,
           "drain requested: this node hands over its " + std::to_string(supervisor_.count()) +
               " children and accepts no new ones");
  placement_.facts().keep_without_heir(true);
  membership_.set_status(MemberStatus::leaving);
  return {};
}

void Maintenance::undrain() {
  if (!drained_ || departure_.leaving()) return;
  drained_ = false;
  ctx_.log(LogPart::hub, LogLevel::info, "this node accepts children again");
  membership_.set_status(MemberStatus::synced);
}

void Maintenance::note_freeze(std::uint64_t number) {
  if (number <= freeze_) return;
  const bool before = moves_held();
  freeze_ = number;
  events_.on_freeze();
  if (before == moves_held()) return;
  ctx_.log(
      LogPart::moves, LogLevel::warn,
      moves_held() ? "frozen: no child moves or is taken over until hubctl unfreeze" : "no longer frozen");
  settlement_.note_change();
  placement_.hold_moves(moves_held());
}

void Maintenance::list(Report& report) const {
  report.moves_held = moves_held();
  report.drained = drained_;
  if (drained_) report.drained_for = ctx_.now - drained_since_;
}

}  // namespace processhub::protocol
