// What users are told of a ClusterSnapshot: the same by a hub and by a simulated one.
#pragma once

#include <string>
#include <vector>

#include "core/protocol/hub/hub_core.hpp"
#include "processhub/status.hpp"

namespace processhub::runtime {

inline std::vector<NodeInfo> nodes_in(const protocol::ClusterSnapshot& cluster, NodeId self,
                                      bool include_local, bool include_down) {
  std::vector<NodeInfo> out;
  for (const auto& info : cluster.nodes) {
    const bool gone = info.state == NodeState::down || info.state == NodeState::left;
    if ((include_local || info.id != self) && (include_down || !gone)) out.push_back(info);
  }
  return out;
}

/// Without the counters.
inline HubStatus status_in(const protocol::ClusterSnapshot& cluster, NodeId self, const std::string& hub_id) {
  HubStatus status;
  status.node = self;
  status.hub_id = hub_id;
  status.locked = cluster.locked;
  status.partitioned = cluster.partitioned;
  status.joined = cluster.joined;
  status.children_local = cluster.children_local;
  status.children_total = cluster.children_total;
  status.digest = cluster.digest;
  return status;
}

}  // namespace processhub::runtime
