// The worker classes that stand in for those of a host. Their objects are HostedWorkers.
#pragma once

#include "core/runtime/hosts/host_connection.hpp"
#include "processhub/config.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

/// It takes the same messages as `real`, and has a state if that has one.
WorkerClass proxy_class(const WorkerClass& real);

inline constexpr const char* kStartInterrupted = "a signal has interrupted the wait for a host";

/// Starts a host, registers the types that it offers, and returns it. `is_interrupted` is asked once the
/// start has taken a second.
Result<std::unique_ptr<HostConnection>> add_offered_types(WorkerTypes& types, HostSystem& system,
                                                          const HostCommand& command, const HubConfig& config,
                                                          bool (*is_interrupted)());

}  // namespace processhub::runtime
