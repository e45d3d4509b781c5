// Maintenance: what operators ask for by hand. A freeze holds redistribution in the whole cluster; a drain
// gives the children of this node away, and it stays.
#pragma once

#include <cstdint>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/hub/departure.hpp"
#include "core/protocol/hub/settlement.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/placement/placement.hpp"
#include "core/protocol/report.hpp"
#include "core/protocol/requests/static_children.hpp"
#include "processhub/result.hpp"

namespace processhub::protocol {

class MaintenanceEvents {
 public:
  virtual ~MaintenanceEvents() = default;
  /// All are to hear of the number of the latest freeze.
  virtual void on_freeze() = 0;
};

class Maintenance {
 public:
  Maintenance(Context& context, Membership& membership, Supervisor& supervisor, Placement& placement,
              StaticChildren& statics, Settlement& settlement, const Departure& departure,
              MaintenanceEvents& events);

  void on(const event::Operate& e) { ctx_.emit(effect::CompleteVoid{e.token, operate(e.what)}); }
  /// All nodes go by the highest number they have heard of; an odd one holds redistribution.
  void note_freeze(std::uint64_t number);
  std::uint64_t freeze() const { return freeze_; }
  void list(Report& report) const;

 private:
  bool moves_held() const { return freeze_ % 2 == 1; }
  Result<void> operate(event::OperatorAction what);
  Result<void> drain();
  void undrain();

  Context& ctx_;
  Membership& membership_;
  Supervisor& supervisor_;
  Placement& placement_;
  StaticChildren& statics_;
  Settlement& settlement_;
  const Departure& departure_;
  MaintenanceEvents& events_;
  std::uint64_t freeze_ = 0;  ///< as in Heartbeat
  bool drained_ = false;
  Time drained_since_{};
};

}  // namespace processhub::protocol
