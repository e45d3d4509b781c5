// Nodes that boot alone, restart and are replaced, under each quorum. See I34 to I36 in
// docs/internals/testing.md.
#pragma once

#include <cstdint>

#include "tools/hub-sim/swarm/swarm.hpp"

namespace processhub::sim {

SwarmResult run_churn(std::uint64_t seed, const SwarmOptions& options, const Trace::Sink& sink = {});

}  // namespace processhub::sim
