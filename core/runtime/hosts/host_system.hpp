// What the node's side of hosts needs from the operating system: processes, threads and a clock. The folder
// `os` implements these interfaces for Linux, and transport/sim/hosts in virtual time.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/clock.hpp"
#include "core/runtime/hosts/frame_socket.hpp"
#include "core/runtime/hosts/host_frames.hpp"
#include "processhub/config.hpp"

namespace processhub::runtime {

/// What a node runs to start a host.
struct HostCommand {
  std::string path{};
  std::vector<std::string> arguments{};
  std::vector<std::string> variables{};  ///< NAME=VALUE, in addition to the node's
  bool outlives_thread = false;          ///< another thread than the starting one will use the process
};

/// The process of a host, with the node's end of its socket. The destructor kills the process. One thread
/// at a time.
class HostProcess {
 public:
  /// The timeout of the socket, after which a waiting thread checks deadlines.
  static constexpr std::chrono::milliseconds kPollInterval{100};

  struct Remains {
    std::string cause{};        ///< "died of SIGSEGV", "exited with status 3"
    bool from_outside = false;  ///< by a signal that no code of a worker raises
    host::Progress progress{};
    std::string stack{};
  };

  virtual ~HostProcess() = default;
  virtual int pid() const = 0;
  virtual host::ByteStream& socket() = 0;
  virtual void close_socket() = 0;
  virtual bool has_ended() const = 0;
  /// Its crash handler has begun, and may still be writing the stack.
  virtual bool has_crashed() const = 0;
  /// Asks the process to write its stack and to end.
  virtual void abort() = 0;
  /// Waits at most `patience` for the process to end, and then kills it.
  virtual Remains end(std::chrono::milliseconds patience) = 0;
};

/// Blocks the thread of a Host while its run queue is empty.
class HostPoller {
 public:
  struct Events {
    bool timed_out = false;
    bool is_readable = false;  ///< the socket of the process
    bool has_exited = false;
  };

  virtual ~HostPoller() = default;
  /// Ends the current or the next wait(). Any thread.
  virtual void wake() = 0;
  /// `process`: null, or a process of the same HostSystem.
  virtual Events wait(HostProcess* process, std::optional<std::chrono::milliseconds> timeout) = 0;
};

/// Any thread.
class HostSystem {
 public:
  virtual ~HostSystem() = default;
  virtual SteadyTime now() const = 0;
  /// `is_foreign`: the option host_command; otherwise the node's own program.
  virtual Result<HostCommand> command(const HubConfig& config, bool is_foreign) const = 0;
  /// The program and the libraries of this process.
  virtual std::vector<host::CodeFile> code_files() const { return {}; }
  /// In bytes; 0 if it is not known.
  virtual std::uint64_t resident_memory(int pid) const = 0;

  // -- these throw std::system_error
  /// `memory`: bytes of data; 0: no limit.
  virtual std::unique_ptr<HostProcess> start_process(const HostCommand& command, std::uint64_t memory) = 0;
  virtual void start_thread(std::function<void()> body) = 0;
  virtual std::unique_ptr<HostPoller> make_poller() = 0;
};

}  // namespace processhub::runtime
