// HostConnection: a running host, as its node talks to it. It trusts nothing: every wait
// has a deadline, and every step a limit of frames and bytes. One thread at a time.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/clock.hpp"
#include "core/runtime/hosts/frame_socket.hpp"
#include "core/runtime/hosts/host_system.hpp"
#include "processhub/config.hpp"

namespace processhub::runtime {

/// The host's process has ended, or has closed its socket.
class HostGone : public host::Broken {
 public:
  HostGone() : Broken("closed its socket") {}
};
/// The host has not ended a step in time.
class HostStalled : public host::Broken {
 public:
  using Broken::Broken;
};

class HostConnection {
 public:
  /// Called whenever a step has lasted another moment, with its time so far. May throw HostStalled.
  using Watch = std::function<void(SteadyTime::duration)>;

  /// Starts the process.
  static Result<std::unique_ptr<HostConnection>> start(HostSystem& system, const HostCommand& command,
                                                       const HubConfig& config);
  /// Use start().
  HostConnection(HostSystem& system, const HostCommand& command, const HubConfig& config);
  /// To be called at least every HostProcess::kPollInterval until it returns true: the hello has arrived.
  /// `should_receive`: the socket is readable, or the caller may wait for that interval.
  Result<bool> poll_hello(bool should_receive);
  void set_watch(Watch watch) { watch_ = std::move(watch); }

  const std::vector<host::TypeInfo>& types() const { return types_; }
  const std::vector<host::CodeFile>& code_files() const { return code_files_; }
  HostProcess& process() { return *process_; }

  /// Frames that leave with the next read().
  Bytes& out() { return out_; }
  /// Renews the deadline and the limits. `loads`: the step starts a worker.
  void begin_step(bool loads);
  // These throw host::Broken. A frame is valid until the next call.
  host::Frame read();
  /// Empty unless read() has returned only the start of a frame; then "has N bytes, and the limit is M".
  std::string oversize() const;
  /// Between steps. None: no whole frame has arrived. `is_readable`: the socket is.
  std::optional<host::Frame> read_unasked(bool is_readable);

  /// Closes the socket, which a host takes as the order to exit.
  HostProcess::Remains end(std::chrono::milliseconds patience);

 private:
  void read_hello(host::Frame& hello);
  void flush();
  void check_wait();

  const HostSystem& system_;
  const std::unique_ptr<HostProcess> process_;
  host::FrameSocket socket_;
  const std::chrono::milliseconds handler_deadline_;
  const std::chrono::milliseconds load_deadline_;
  Watch watch_{};
  std::vector<host::TypeInfo> types_{};
  std::vector<host::CodeFile> code_files_{};
  Bytes out_{};
  // Of the step, or of the start.
  bool loads_ = true;
  std::uint64_t frames_ = 0;
  std::uint64_t bytes_ = 0;
  SteadyTime::duration waited_{};
  SteadyTime checked_at_{};  ///< zero: not in this step
};

}  // namespace processhub::runtime
