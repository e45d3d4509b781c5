// I15: one faulty child ends at most one node. A second node is excused only if it could not know of the
// first crash, or if somebody has restarted, stopped or changed the child in between.
#pragma once

#include <optional>

#include "transport/sim/engine/native_crashes.hpp"

namespace processhub::sim {

std::optional<Violation> crash_problem(const SimCluster& cluster, const NativeCrashes& crashes);

}  // namespace processhub::sim
