// Lets tests/mutation measure what the assertions find without the simulator's checkers.
#pragma once

namespace processhub::sim {

/// False: violations are discarded, so a simulation runs on. Set it only while no simulation runs.
inline constinit bool checkers_enabled = true;

}  // namespace processhub::sim
