// The HostSystem of a real node: child processes, threads and the steady clock.
#pragma once

#include <memory>

#include "core/base/thread_roster.hpp"
#include "core/runtime/hosts/host_system.hpp"

namespace processhub::runtime {

/// The threads of the hosts are added to `roster`.
std::unique_ptr<HostSystem> linux_host_system(ThreadRoster& roster);

}  // namespace processhub::runtime
