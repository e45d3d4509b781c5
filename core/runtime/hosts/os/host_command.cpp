#include "core/runtime/hosts/os/host_command.hpp"

#include <sys/stat.h>

#include <cstdlib>
#include <utility>

#include "core/api/host_counts.hpp"
#include "core/base/mutex.hpp"
#include "core/base/text/strings.hpp"
#include "core/runtime/hosts/host_frames.hpp"
#include "core/runtime/hosts/hosted_types.hpp"
#include "core/runtime/hosts/os/linux_host_system.hpp"
#include "core/runtime/operate/signals.hpp"

namespace processhub::runtime {

struct OwnProgram {
  Mutex mutex{};
  std::optional<HostCommand> command PH_GUARDED_BY(mutex){};
};

/// Never destroyed: a hub may start a host while the program exits. Exported, so that a program has only one:
/// the test kit's library may contain a second copy of this file.
PROCESSHUB_API inline OwnProgram& own_program() {
  static auto& program = *new OwnProgram;
  return program;
}

/// /proc/self/exe is still this version after its file has been replaced.
void allow_hosts(std::vector<std::string> arguments, std::vector<std::string> variables) {
  auto& program = own_program();
  const LockGuard lock(program.mutex);
  program.command = HostCommand{"/proc/self/exe", std::move(arguments), std::move(variables)};
}

std::optional<HostCommand> own_program_as_host() {
  auto& program = own_program();
  const LockGuard lock(program.mutex);
  return program.command;
}

/// A simple command replaces the shell, which saves a process for each host.
HostCommand shell_command(const std::string& command) {
  const bool is_simple =
      command.find_first_of(";&|(\n") == std::string::npos && !command.starts_with("exec ");
  return {"/bin/sh", {"sh", "-c", (is_simple ? "exec env " : "") + command}};
}

/// What a host starts inherits the variable, but not the descriptors.
bool is_started_as_host() {
  struct stat socket {};
  struct stat shared {};
  return std::getenv(host::kHostVariable) != nullptr && ::fstat(host::kSocketFd, &socket) == 0 &&
         S_ISSOCK(socket.st_mode) && ::fstat(host::kSharedFd, &shared) == 0 &&
         shared.st_size == host::Progress::kFileSize;
}

Result<std::unique_ptr<HostConnection>> start_first_host(WorkerTypes& types, const HubConfig& config) {
  if (config.host_command.empty()) return std::unique_ptr<HostConnection>();
  // Never destroyed: the connection reads its clock, possibly while the program exits.
  static auto& system = *linux_host_system(*new ThreadRoster).release();
  auto command = shell_command(config.host_command);
  command.outlives_thread = true;
  const SignalsBlocked so_that_they_stay_pending;
  return add_offered_types(types, system, command, config, &is_termination_pending);
}

Result<void> add_types_of_host_command(WorkerTypes& types, const HubConfig& config) {
  const auto first = start_first_host(types, config);
  if (!first) return first.error();
  if (*first) (*first)->end(std::chrono::seconds(1));
  return check_host_counts(types, config);
}

Result<void> check_host_counts(const WorkerTypes& types, const HubConfig& config) {
  const auto counts = HostCounts::parse(config.hosts_per_type, config.max_hosts);
  const auto refuse = [](const std::string& why) {
    return Error{ErrorCode::invalid, "hosts_per_type: " + why};
  };
  if (!counts) return refuse(counts.error().message);
  for (const auto& [name, count] : counts->by_type) {
    const auto type = types.find(name);
    if (!type)
      return refuse("there is no worker type '" + shortened(name) +
                    "'; there are: " + listed(types.names(), [](const auto& one) { return one; }));
    if (!type->needs_host && !own_program_as_host()) return refuse(kNeedsRunIfHost);
  }
  return {};
}

}  // namespace processhub::runtime
