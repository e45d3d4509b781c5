// HostLauncher: starts the process of one Host without blocking, and tries again after a failure. The host's
// thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "core/runtime/hosts/host_connection.hpp"

namespace processhub::runtime {

class HostLauncher {
 public:
  HostLauncher(HostSystem& system, HostCommand command, const HubConfig& config)
      : system_(system), command_(std::move(command)), config_(config) {}

  /// The process whose hello it awaits; null: none.
  HostProcess* process() { return starting_ ? &starting_->process() : nullptr; }
  /// Starts a process if one is due, and reads what it has sent. Null: no process is ready yet. An error:
  /// this attempt has failed. To be called at least every HostProcess::kPollInterval.
  Result<std::unique_ptr<HostConnection>> advance(bool is_readable);
  /// Delays the next start if deaths that count for no child repeat.
  void note_death(bool is_unexplained);
  void cancel() { starting_.reset(); }

 private:
  Error fail(Error why);

  HostSystem& system_;
  const HostCommand command_;
  const HubConfig& config_;
  std::unique_ptr<HostConnection> starting_{};
  SteadyTime ready_at_{};
  SteadyTime next_start_{};
  std::uint32_t failed_starts_ = 0;       ///< in a row
  std::uint32_t unexplained_deaths_ = 0;  ///< in a row
};

}  // namespace processhub::runtime
