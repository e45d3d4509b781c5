// Hosts: processes that run workers apart from their node, so that a native crash does not end the node.
#pragma once

#include "processhub/export.hpp"
#include "processhub/worker.hpp"

namespace processhub {

/// Call it early in main() to allow ChildSpec::hosted. A node starts a host by running its own program again,
/// with these arguments. In such a process this function runs workers of `types`, and never returns. In any
/// other it returns at once.
PROCESSHUB_API void run_if_host(int argc, const char* const* argv, const WorkerTypes& types);

}  // namespace processhub
