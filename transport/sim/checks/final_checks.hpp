// The invariants that are checked on the whole history of a simulated cluster, once it is at rest.
#pragma once

#include <optional>

#include "transport/sim/checks/quiet_checks.hpp"
#include "transport/sim/engine/native_crashes.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace processhub::sim {

// What numbered calls and casts show: none is handled twice, the answer of a call says the truth about it
// (I6), and those of one sender to one worker keep their order.

/// Looks at everything sent and handled so far.
std::optional<Violation> message_problem(const SimCluster& cluster);

/// A passivated counter wakes with the total that it had (I5).
std::optional<Violation> passivation_problem(const SimCluster& cluster);

// Only what must move moves.

/// One more node joins a cluster at rest, which then has `limit` to come to rest again. Children may go to
/// the newcomer; all others stay where they are, in the same activation.
std::optional<Violation> moved_without_need(SimCluster& cluster, QuietChecks& quiet, Duration limit);

// What a cluster with a store promises of its durable children, judged at rest:
//
//   I11  what was answered is there, whatever crashed
//   I12  a call has done what it does at most once
//   I13  what was removed does not run again
//   I14  no answer has left whose state was not saved, or lost to another

std::optional<Violation> durable_problem(SimCluster& cluster);

// One faulty child ends at most one node. A second node is excused only if it could not know of the
// first crash, or if somebody has restarted, stopped or changed the child in between.

std::optional<Violation> crash_problem(const SimCluster& cluster, const NativeCrashes& crashes);

}  // namespace processhub::sim
