// The main thread of a C++ host.
#pragma once

#include <functional>

#include "core/runtime/host_side/host_platform.hpp"
#include "core/runtime/host_side/node_connection.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

/// Sends `hello`, and runs the node's steps until the node is gone. Then calls `exit`, which must end all
/// other threads of the host, because they use objects that this function owns.
void run_host(const WorkerTypes& types, NodeConnection& node, HostPlatform& platform,
              const std::function<void()>& exit);

}  // namespace processhub::runtime
