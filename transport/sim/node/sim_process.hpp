// A simulated node's process: whether it runs, how long it has stood still, and how it ends.
#pragma once

#include <cstdint>
#include <string_view>

#include "transport/sim/machine/sim_rng.hpp"
#include "transport/sim/machine/sim_scheduler.hpp"

namespace processhub::sim {

/// The clock of a simulated machine: ahead of virtual time or behind it, too fast or too slow.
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

enum class NodeLife : std::uint8_t {
  up,
  paused,      ///< SIGSTOP: nothing runs, traffic queues
  crashed,     ///< killed, or never started
  left,        ///< left gracefully
  terminated,  ///< its core has terminated it
};
std::string_view to_string(NodeLife life);

class SimProcess {
 public:
  explicit SimProcess(const Scheduler& scheduler) : scheduler_(scheduler) {}

  void boot();
  void pause();
  void resume();
  void end(NodeLife life);

  NodeLife life() const { return life_; }
  bool up() const { return life_ == NodeLife::up; }
  bool running() const { return up() || life_ == NodeLife::paused; }
  /// Tasks of an earlier incarnation do nothing.
  std::uint64_t lives() const { return lives_; }
  /// Virtual time this incarnation has spent paused so far.
  Duration paused_for() const;

 private:
  const Scheduler& scheduler_;
  NodeLife life_ = NodeLife::crashed;
  std::uint64_t lives_ = 0;
  Time paused_since_{};
  Duration paused_total_{};
};

}  // namespace processhub::sim
