// This machine's wall clock, in the unit of stored times and of incarnations. Not for the deterministic core.
#pragma once

#include <chrono>
#include <cstdint>

namespace processhub {

inline std::uint64_t wall_clock_us() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(now).count());
}

}  // namespace processhub
