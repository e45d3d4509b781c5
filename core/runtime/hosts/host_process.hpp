// HostProcess: one child process with the descriptors of a host. It dies with the thread that has started it,
// and is always reaped. That thread only.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "core/base/unique_fd.hpp"
#include "core/runtime/hosts/host_command.hpp"
#include "core/runtime/hosts/host_frames.hpp"

namespace processhub::runtime {

class HostProcess {
 public:
  /// The timeout of the socket, after which a waiting thread checks deadlines.
  static constexpr std::chrono::milliseconds kPollInterval{100};

  /// `memory`: bytes of data; 0: no limit. Throws std::system_error.
  HostProcess(const HostCommand& command, std::uint64_t memory);
  ~HostProcess() { end({}); }
  HostProcess(const HostProcess&) = delete;
  HostProcess& operator=(const HostProcess&) = delete;

  pid_t pid() const { return pid_; }
  UniqueFd take_socket() { return std::move(socket_); }
  /// Readable when the process has ended; -1 on kernels without pidfd.
  int exit_fd() const { return pidfd_.get(); }
  bool has_ended() const;
  /// Asks for its stack, and for its end.
  void abort() const;

  struct Remains {
    std::string cause{};        ///< "died of SIGSEGV", "exited with status 3"
    bool from_outside = false;  ///< by a signal that no code of a worker raises
    host::Progress progress{};
    std::string stack{};
  };
  /// Waits for its end for at most `patience`, kills it with its process group, and reaps it.
  Remains end(std::chrono::milliseconds patience);

 private:
  void reap(Remains& remains);

  UniqueFd socket_{};
  UniqueFd shared_{};
  UniqueFd pidfd_{};
  pid_t pid_ = 0;  ///< 0: it is reaped
};

/// In bytes; 0 if it is not known. Any thread.
std::uint64_t resident_memory(pid_t process);

}  // namespace processhub::runtime
