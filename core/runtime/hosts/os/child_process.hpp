// ChildProcess: a Linux process with the descriptors of a host. It dies with the thread that has started it,
// and is always reaped. Only that thread uses it.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>

#include "core/base/unique_fd.hpp"
#include "core/runtime/hosts/host_system.hpp"
#include "core/runtime/hosts/os/socket_stream.hpp"

namespace processhub::runtime {

class ChildProcess final : public HostProcess {
 public:
  /// `memory`: bytes of data; 0: no limit. Throws std::system_error.
  ChildProcess(const HostCommand& command, std::uint64_t memory);
  ~ChildProcess() override { end({}); }
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  int pid() const override { return pid_; }
  host::SocketStream& socket() override { return socket_; }
  void close_socket() override { socket_ = host::SocketStream(); }
  bool has_ended() const override;
  void abort() override;
  /// Also kills the process group.
  Remains end(std::chrono::milliseconds patience) override;

  /// Readable when the process has ended; -1 on kernels without pidfd.
  int exit_fd() const { return pidfd_.get(); }

 private:
  void reap(Remains& remains);

  host::SocketStream socket_{};
  UniqueFd shared_{};
  UniqueFd pidfd_{};
  pid_t pid_ = 0;  ///< 0: it is reaped
};

}  // namespace processhub::runtime
