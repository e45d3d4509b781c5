// hubd as a host of its own workers. A host gets the node's plugins and their options from the node, because
// the config file may have changed since the node has read it.
#pragma once

#include "processhub/config.hpp"

namespace processhub::hubd {

/// In a node, before its hubs start.
void allow_hosts_with_plugins_of(const NodeConfig& config);
/// Returns only if this process is no host.
void serve_if_host();

}  // namespace processhub::hubd
