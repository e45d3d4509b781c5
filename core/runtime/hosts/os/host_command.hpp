// What a node runs to start a host: its own program, or the option host_command. Any thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/runtime/hosts/host_connection.hpp"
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
/// Runs host_command and registers the types that it offers. The host can then serve any of them. Null: there
/// is no such command.
Result<std::unique_ptr<HostConnection>> start_first_host(WorkerTypes& types, const HubConfig& config);
/// The same, and the host is ended. It also applies check_host_counts().
PROCESSHUB_API Result<void> add_types_of_host_command(WorkerTypes& types, const HubConfig& config);
/// Each type that hosts_per_type names must exist, and be able to run in a host.
Result<void> check_host_counts(const WorkerTypes& types, const HubConfig& config);

}  // namespace processhub::runtime
