// The invariants of hosts, checked whenever a hosted worker ends. I7 and I12 cover a step that
// takes effect twice.
//
//   I26  a message that a host has not begun is neither lost nor failed by the host's death
//   I27  the death of a host is not blamed on a neighbour, and does not excuse a later crash
#pragma once

#include "transport/sim/engine/sim_cluster.hpp"

namespace processhub::sim {

void check_hosted_worker_down(SimCluster& cluster, NodeId node, const protocol::event::WorkerDown& down);

}  // namespace processhub::sim
