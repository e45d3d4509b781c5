// Time as the core sees it: handed in by whoever drives it, never read from a clock.
#pragma once

#include <chrono>
#include <cstdint>
#include <type_traits>

namespace processhub {

using Duration = std::chrono::microseconds;

/// A point on the driver's own time line (CLOCK_BOOTTIME in a program, virtual in the simulator).
using Time = std::chrono::microseconds;

inline constexpr Time kNever = Time::max();

/// A time that a user gave, in a range where nothing overflows: milliseconds::max() stands for ever.
constexpr std::chrono::milliseconds in_range(std::chrono::milliseconds time) {
  constexpr std::chrono::milliseconds kCentury = std::chrono::hours(24 * 36'525);
  return time < kCentury ? time : kCentury;
}

/// The same for other units, whose conversion to milliseconds could overflow. A fraction is rounded up, so
/// that no wait ends early.
template <class Rep, class Period>
constexpr std::chrono::milliseconds in_range(std::chrono::duration<Rep, Period> time) {
  constexpr auto kLongest = in_range(std::chrono::milliseconds::max());
  const std::chrono::duration<double> rough = time;
  if (!(rough < kLongest)) return kLongest;  // also if it is not a number
  return rough <= -kLongest ? -kLongest : std::chrono::ceil<std::chrono::milliseconds>(time);
}

/// A date from 1970 to 2200. The system clock overflows in 2262.
template <class Unit>
constexpr std::chrono::system_clock::time_point in_range(std::chrono::sys_time<Unit> date) {
  constexpr std::chrono::sys_days kLatest = std::chrono::year(2200) / 1 / 1;
  const std::chrono::sys_time<std::chrono::duration<double>> rough = date;
  if (rough >= kLatest) return kLatest;
  if (rough.time_since_epoch().count() <= 0) return {};
  return date;
}

}  // namespace processhub
