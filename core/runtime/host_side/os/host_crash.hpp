// What a host leaves for its node when it dies: how far it had got, who is to blame, and its stack.
#pragma once

#include <cstdint>

#include "core/runtime/host_side/node_connection.hpp"

namespace processhub::runtime {

/// Once, on the main thread: maps the shared file, and handles fatal signals and exit().
void prepare_host_for_crashes(NodeConnection& node);

/// Main thread.
void note_step_begun(std::uint64_t step);

/// As HostPlatform::exchange_blamed().
std::uint64_t exchange_blamed_object(std::uint64_t object);

}  // namespace processhub::runtime
