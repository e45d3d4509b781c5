// What a node runs to start a host: its own program, or the option host_command. Any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/runtime/hosts/host_system.hpp"
#include "processhub/export.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

inline constexpr const char* kNeedsRunIfHost =
    "this program cannot start hosts: its main() must call processhub::run_if_host()";

/// Promises that this program serves as a host when it is run with these.
PROCESSHUB_API void allow_hosts(std::vector<std::string> arguments, std::vector<std::string> variables = {});
/// None before allow_hosts().
std::optional<HostCommand> own_program_as_host();
HostCommand shell_command(const std::string& command);
/// A node has started this process as its host.
PROCESSHUB_API bool is_started_as_host();
/// Runs host_command once, if there is one, and registers the types that it offers.
PROCESSHUB_API Result<void> add_types_of_host_command(WorkerTypes& types, const HubConfig& config);

}  // namespace processhub::runtime
