// The clock of a simulated machine: ahead of virtual time or behind it, too fast or too slow.
#pragma once

#include <cstdint>

#include "transport/sim/machine/sim_rng.hpp"
#include "transport/sim/machine/sim_scheduler.hpp"

namespace processhub::sim {

class SimClock {
 public:
  explicit SimClock(const Scheduler& scheduler) : scheduler_(scheduler) {}

  /// `most_drift`: it may be wrong by this share of the time that passes from now on.
  void boot(Duration offset, double most_drift, Rng& rng);
  void jump(Duration ahead);

  Time now() const;
  /// The first moment of virtual time at which this clock shows `local`.
  Time when(Time local) const;
  Duration offset() const { return offset_; }
  bool jumped() const { return jumped_; }

 private:
  const Scheduler& scheduler_;
  Duration offset_{};
  Time drifts_since_{};
  std::int64_t drift_ = 0;  ///< millionths
  bool jumped_ = false;     ///< since it was booted
};

}  // namespace processhub::sim
