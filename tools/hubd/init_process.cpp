#include "tools/hubd/init_process.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>

namespace processhub::hubd {
namespace {

[[noreturn]] void serve_as_init(pid_t node, const sigset_t& signals) {
  for (;;) {
    const int signal = ::sigwaitinfo(&signals, nullptr);
    if (signal > 0 && signal != SIGCHLD) ::kill(node, signal);
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) > 0;)
      if (ended == node) ::_exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
  }
}

}  // namespace

void fork_if_init() {
  if (::getpid() != 1) return;
  // Blocked before the fork, because the kernel drops a signal to PID 1 that is neither blocked nor handled.
  sigset_t all{};
  sigset_t before{};
  ::sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, &before);
  std::signal(SIGCHLD, SIG_DFL);  // if it was inherited as ignored, the node's exit status would be lost
  const pid_t node = ::fork();
  if (node > 0) serve_as_init(node, all);
  if (node < 0) {
    std::perror("hubd: as PID 1 it runs the node in a second process, but fork failed");
    ::_exit(EXIT_FAILURE);
  }
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace processhub::hubd
