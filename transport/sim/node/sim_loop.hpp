// SimLoop: when the next turn of a simulated node begins. It stands in for the sleep of the loop thread.
#pragma once

#include <cstdint>
#include <functional>

#include "transport/sim/machine/sim_faults.hpp"
#include "transport/sim/node/sim_process.hpp"

namespace processhub::sim {

class SimLoop {
 public:
  struct Machine {
    Scheduler& scheduler;
    const Faults& faults;
    Rng& rng;
    const SimProcess& process;
    const SimClock& clock;
  };

  SimLoop(Machine machine, std::function<void()> turn) : machine_(machine), turn_(std::move(turn)) {}

  void boot();
  void end();

  /// A turn comes soon, if the process is up.
  void wake();
  /// A turn comes when the machine's clock shows this; the deadline before counts no more.
  void arm(Time deadline);
  void clock_jumped();
  /// From now on a turn begins this much later.
  void slow(Duration slowness) { slowness_ = slowness; }
  Duration slowness() const { return slowness_; }

 private:
  Machine machine_;
  std::function<void()> turn_;
  Duration slowness_{};
  bool turn_due_ = false;
  std::uint64_t alarm_ = 0;  ///< those with an earlier number do nothing
  Time alarm_at_ = kNever;
};

}  // namespace processhub::sim
