// Clocks. The runtime's own is CLOCK_BOOTTIME, which goes on while the machine is suspended. Any thread.
#pragma once

#include <ctime>

#include "processhub/time.hpp"

namespace processhub {

/// For timers, which wait on the standard steady clock.
using SteadyTime = std::chrono::steady_clock::time_point;

inline Time boot_now() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return std::chrono::duration_cast<Time>(std::chrono::seconds(now.tv_sec) +
                                          std::chrono::nanoseconds(now.tv_nsec));
}

/// CLOCK_MONOTONIC as of the kernel's last tick, which is up to 10 ms old. It costs a fifth of boot_now().
inline Time coarse_monotonic_now() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return Time(now.tv_sec * 1'000'000 + now.tv_nsec / 1'000);
}

/// In the unit of stored times and of incarnations.
inline std::uint64_t wall_clock_us() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(now).count());
}

/// The clocks that workers see. In the simulator they are virtual.
class WorkerClock {
 public:
  virtual ~WorkerClock() = default;
  /// The hub's clock: of the gate, and of the deadlines of calls.
  virtual Time now() const = 0;
  /// The same, up to 10 ms behind. It is cheap enough for every message.
  virtual Time rough_now() const { return now(); }
  /// The clock of timers.
  virtual SteadyTime steady_now() const = 0;
  virtual std::chrono::system_clock::time_point wall_now() const = 0;
};

}  // namespace processhub
