// The timers that the runtime sets for a worker. Those that the worker sets are counted up from 1.
#pragma once

#include <cstdint>

namespace processhub::runtime {

enum OwnTimer : std::uint64_t {
  kStopCheck = 1ULL << 63,  ///< a stop deadline
  kIdleCheck,               ///< has it idled for long enough?
  kStoreTimer,              ///< a reminder or a save is due; it runs while the worker sleeps, too
};

}  // namespace processhub::runtime
