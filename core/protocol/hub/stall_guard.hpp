// StallGuard: a node that was away, or that others held down, may have lost its children to them. Nothing
// runs here then until they have told what they hold.
#pragma once

#include <vector>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/hub/departure.hpp"
#include "core/protocol/membership/hearing.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/placement/placement.hpp"
#include "core/protocol/quorum/quorum.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"

namespace processhub::protocol {

class StallGuard {
 public:
  StallGuard(Context& context, Registry& registry, Membership& membership, Hearing& hearing,
             RegistrySync& registry_sync, Supervisor& supervisor, const Quorum& quorum, Placement& placement,
             const Departure& departure);

  /// Time went on: by more than stall_limit, if this process was away.
  void on_time() {
    const auto away = last_now_ == kNever ? Duration(0) : ctx_.now - last_now_;
    last_now_ = ctx_.now;
    if (away > ctx_.config.stall_limit) on_away(away);
  }
  void on_held_down(NodeId by);
  void on_member_gone() { lost_one_ = lost_one_ || stalled_; }
  /// Lets the children go on once all have answered.
  void check();
  bool stalled() const { return stalled_; }

 private:
  void on_away(Duration away);
  void stall(const std::vector<NodeId>& peers);
  bool have_answered();

  Context& ctx_;
  Registry& registry_;
  Membership& membership_;
  Hearing& hearing_;
  RegistrySync& registry_sync_;
  Supervisor& supervisor_;
  const Quorum& quorum_;
  Placement& placement_;
  const Departure& departure_;
  Time last_now_{kNever};
  bool stalled_ = false;
  bool lost_one_ = false;  ///< a member, while stalled
  bool gates_closed_ = false;
};

}  // namespace processhub::protocol
