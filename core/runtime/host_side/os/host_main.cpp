// Turns a process that a node has started into a host.
#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <utility>

#include "core/runtime/executors/blocking_pool.hpp"
#include "core/runtime/host_side/host_loop.hpp"
#include "core/runtime/host_side/os/host_crash.hpp"
#include "core/runtime/hosts/os/host_command.hpp"
#include "core/runtime/hosts/os/mapped_code_files.hpp"
#include "core/runtime/hosts/os/socket_stream.hpp"
#include "processhub/host.hpp"

namespace processhub::runtime {
namespace {

class LinuxHostPlatform final : public HostPlatform {
 public:
  SteadyTime steady_now() const override { return std::chrono::steady_clock::now(); }
  std::chrono::system_clock::time_point wall_now() const override { return std::chrono::system_clock::now(); }
  std::vector<host::CodeFile> code_files() const override { return mapped_code_files(); }
  void begin_step(std::uint64_t step) override { note_step_begun(step); }
  std::uint64_t exchange_blamed(std::uint64_t object) override { return exchange_blamed_object(object); }
  void open_blocking_pool(std::uint32_t threads) override { blocking_.emplace(threads); }
  bool run_blocking(std::function<void()> work) override { return blocking_->post(std::move(work), nullptr); }

 private:
  std::optional<BlockingPool> blocking_{};
};

pid_t host_process = 0;

/// The node stops or moves the workers first, and then ends the host. SIG_IGN would be inherited by the
/// processes that workers start.
void leave_termination_to_node() {
  host_process = ::getpid();
  struct sigaction action {};
  action.sa_flags = SA_RESTART;
  action.sa_handler = [](int signal) {
    if (::getpid() == host_process) return;
    std::signal(signal, SIG_DFL);  // in a forked copy
    std::raise(signal);
  };
  for (const int signal : {SIGTERM, SIGINT}) ::sigaction(signal, &action, nullptr);
}

/// Never returns, and destroys nothing: other threads of the workers may run until the process ends.
void serve_as_host(const WorkerTypes& types) {
  ::prctl(PR_SET_NAME, "processhub-host");
  leave_termination_to_node();
  for (const int fd : {host::kSocketFd, host::kSharedFd}) ::fcntl(fd, F_SETFD, FD_CLOEXEC);
  host::SocketStream socket{UniqueFd(host::kSocketFd)};
  NodeConnection node(socket);
  prepare_host_for_crashes(node);
  LinuxHostPlatform platform;
  run_host(types, node, platform, [] {
    std::fflush(nullptr);
    ::_exit(EXIT_SUCCESS);
  });
}

}  // namespace
}  // namespace processhub::runtime

void processhub::run_if_host(int argc, const char* const* argv, const WorkerTypes& types) {
  if (runtime::is_started_as_host()) runtime::serve_as_host(types);
  runtime::allow_hosts({argv, argv + argc});
}
