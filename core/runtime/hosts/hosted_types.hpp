// The worker classes that stand in for those of a host. Their objects are HostedWorkers.
#pragma once

#include "processhub/config.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

/// It takes the same messages as `real`, and has a state if that has one.
WorkerClass proxy_class(const WorkerClass& real);

/// Runs host_command once, if there is one, and registers the types that it offers.
PROCESSHUB_API Result<void> add_types_of_host_command(WorkerTypes& types, const HubConfig& config);

}  // namespace processhub::runtime
