// A bank under the faults of the swarm: entities and durable children pay each other with send(). Besides the
// invariants of audit.hpp and office.hpp it checks:
//
//   I19  no message and no reminder that is due waits for ever, though nobody calls its receiver
//   I20  two sides of a network partition do not keep displacing each other's activations
//   I21  while nodes are only killed, one at a time, no call to a durable entity fails
#pragma once

#include <cstdint>

#include "tools/hub-sim/swarm/swarm.hpp"

namespace processhub::sim {

/// As run_swarm(), but the result has no plan.
SwarmResult run_bank(std::uint64_t seed, const SwarmOptions& options, const Trace::Sink& sink = {});

}  // namespace processhub::sim
