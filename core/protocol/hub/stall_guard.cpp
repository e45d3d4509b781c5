#include "core/protocol/hub/stall_guard.hpp"

#include <utility>

namespace processhub::protocol {

StallGuard::StallGuard(Context& context, Registry& registry, Membership& membership, Hearing& hearing,
                       RegistrySync& registry_sync, Supervisor& supervisor, const Quorum& quorum,
                       Placement& placement, const Departure& departure)
    : ctx_(context),
      registry_(registry),
      membership_(membership),
      hearing_(hearing),
      registry_sync_(registry_sync),
      supervisor_(supervisor),
      quorum_(quorum),
      placement_(placement),
      departure_(departure) {}

void StallGuard::on_away(Duration away) {
  const auto peers = membership_.up_peers();
  if (peers.empty() || departure_.terminated()) return;
  ctx_.log(LogPart::hub, LogLevel::warn,
           "this process was paused for " + seconds_text(away) +
               ": no workers run here until the other nodes have reported which children they took over");
  stall(peers);
}

void StallGuard::on_held_down(NodeId by) {
  if (departure_.terminated() || stalled_) return;
  ctx_.log(LogPart::hub, LogLevel::warn,
           by.str() +
               " considered this node down: no workers run here until the other nodes have reported which "
               "children they took over");
  stall(membership_.up_peers());
}

void StallGuard::stall(const std::vector<NodeId>& peers) {
  stalled_ = true;
  lost_one_ = false;
  if (!gates_closed_) ctx_.emit(effect::CloseGates{});
  gates_closed_ = true;
  placement_.set_active(false);
  membership_.forgive_silence();
  hearing_.forgive();
  for (auto peer : peers) registry_sync_.refresh(peer);
}

bool StallGuard::have_answered() {
  for (auto peer : membership_.up_peers())
    if (!registry_sync_.complete(peer)) return false;
  if (quorum_.asked_for() && !membership_.agreed())
    return false;  // somebody who took over may not be met yet
  // What the others hold of a node is heard only when that one is gone.
  if (!std::exchange(lost_one_, false)) return true;
  for (auto peer : membership_.up_peers()) registry_sync_.refresh(peer);
  return false;
}

void StallGuard::check() {
  if (stalled_) {
    if (!have_answered()) return;
    stalled_ = false;
    ctx_.log(LogPart::hub, LogLevel::info,
             "the other nodes have answered: children resume here unless they now run elsewhere");
    placement_.set_active(!quorum_.lost());
    for (const auto& uid : supervisor_.all())
      if (auto* child = registry_.find(uid)) placement_.enqueue(*child);
  }
  if (gates_closed_ && !placement_.busy()) {
    gates_closed_ = false;
    ctx_.emit(effect::OpenGates{});
  }
}

}  // namespace processhub::protocol
