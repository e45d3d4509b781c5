// ChildProcess: a Linux process with the descriptors of a host, and its process group. All of them end with
// this object or with the node, and the child is always reaped. One thread at a time.
//
// The child may be a wrapper, such as a shell script. The host is then the process that writes to the socket.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <vector>

#include "core/base/unique_fd.hpp"
#include "core/runtime/hosts/host_system.hpp"
#include "core/runtime/hosts/os/group_guard.hpp"
#include "core/runtime/hosts/os/socket_stream.hpp"

namespace processhub::runtime {

class ChildProcess final : public HostProcess, private host::ByteStream {
 public:
  /// `memory`: bytes of data; 0: no limit. Throws std::system_error.
  ChildProcess(const HostCommand& command, std::uint64_t memory);
  ~ChildProcess() override { end({}); }
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  int pid() const override { return is_wrapped() ? writer_ : pid_; }
  host::ByteStream& socket() override { return *this; }
  void close_socket() override { socket_ = host::SocketStream(); }
  bool has_ended() const override;
  bool has_crashed() const override;
  void abort() override;
  Remains end(std::chrono::milliseconds patience) override;

  int socket_fd() const { return socket_.fd(); }
  /// Readable when the host has ended; -1 on kernels without pidfd.
  int exit_fd() const { return is_wrapped() ? writer_fd_.get() : pidfd_.get(); }

 private:
  std::optional<std::size_t> receive(std::span<char> into) override;
  bool send(std::string_view& bytes) override { return socket_.send(bytes); }

  bool is_wrapped() const { return static_cast<bool>(writer_fd_); }
  void follow(pid_t writer);
  bool child_has_ended() const;
  void reap(Remains& remains);

  host::SocketStream socket_{};
  UniqueFd shared_{};
  UniqueFd pidfd_{};
  pid_t pid_ = 0;         ///< 0: it is reaped
  pid_t writer_ = 0;      ///< of the first bytes; 0: none have arrived
  UniqueFd writer_fd_{};  ///< its pidfd, unless it is the child
  std::vector<GroupGuard> guards_{};
};

}  // namespace processhub::runtime
