// HostConnection: a running host that has said hello, as its node talks to it. It trusts nothing: every wait
// has a deadline, and every step a limit of frames and bytes. The thread that has opened it only.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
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
  /// Asked whenever the host has been silent for a moment. May throw HostStalled to end the wait.
  using Watch = std::function<void()>;

  /// Starts the process, and waits for its hello.
  static Result<std::unique_ptr<HostConnection>> open(HostSystem& system, const HostCommand& command,
                                                      const HubConfig& config, Watch watch);
  /// Use open().
  HostConnection(HostSystem& system, const HostCommand& command, const HubConfig& config, Watch watch);

  const std::vector<host::TypeInfo>& types() const { return types_; }
  HostProcess& process() { return *process_; }

  /// Frames that leave with the next read().
  Bytes& out() { return out_; }
  /// Renews the deadline and the limits.
  void begin_step();
  // These throw host::Broken. A frame is valid until the next call.
  host::Frame read();
  /// Empty unless read() has returned only the start of a frame; then "has N bytes, and the limit is M".
  std::string oversize() const;
  /// Between steps. None: no whole frame has arrived. `is_readable`: the socket is.
  std::optional<host::Frame> read_unasked(bool is_readable);

  /// Closes the socket, which a host takes as the order to exit.
  HostProcess::Remains end(std::chrono::milliseconds patience);

 private:
  void read_hello();
  void flush();
  void check_wait();

  const HostSystem& system_;
  const std::unique_ptr<HostProcess> process_;
  host::FrameSocket socket_;
  const Watch watch_;
  std::chrono::milliseconds deadline_;
  std::vector<host::TypeInfo> types_{};
  Bytes out_{};
  // Of the step.
  std::uint64_t frames_ = 0;
  std::uint64_t bytes_ = 0;
  SteadyTime::duration waited_{};
  SteadyTime checked_at_{};  ///< zero: not in this step
};

}  // namespace processhub::runtime
