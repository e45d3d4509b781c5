// Workflows under faults and a rolling upgrade that inserts a step. See I31 and I32 in
// docs/internals/testing.md.
#pragma once

#include <cstdint>

#include "tools/hub-sim/swarm/swarm.hpp"

namespace processhub::sim {

SwarmResult run_workflows(std::uint64_t seed, const SwarmOptions& options, const Trace::Sink& sink = {});

}  // namespace processhub::sim
