// The one clock of the runtime: CLOCK_BOOTTIME, which goes on while the machine is suspended. Any thread.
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

}  // namespace processhub
