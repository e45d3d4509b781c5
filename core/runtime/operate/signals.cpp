#include "core/runtime/operate/signals.hpp"

#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <system_error>
#include <vector>

#include "core/base/mutex.hpp"

namespace processhub::runtime {

namespace {

int checked(int fd, const char* what) {
  if (fd < 0) throw std::system_error(errno, std::generic_category(), what);
  return fd;
}

/// A sigset_t that fits into an atomic.
std::uint64_t bits_of(const sigset_t& set) {
  std::uint64_t bits = 0;
  for (int signal = 1; signal <= 64; ++signal)
    if (::sigismember(&set, signal) == 1) bits |= std::uint64_t{1} << (signal - 1);
  return bits;
}

sigset_t set_of(std::uint64_t bits) {
  sigset_t set{};
  ::sigemptyset(&set);
  for (int signal = 1; signal <= 64; ++signal)
    if ((bits >> (signal - 1) & 1U) != 0) ::sigaddset(&set, signal);
  return set;
}

bool is_ours(const sigset_t& blocked) {
  static const auto all = bits_of(all_signals_but_faults());
  return (bits_of(blocked) & all) == all;
}

/// What the thread blocked that started the newest hub or client.
std::atomic<std::uint64_t> program_blocks{0};

/// Only for threads that take no signals because of us.
void take_those_of_the_program() {
  sigset_t now{};
  ::pthread_sigmask(SIG_SETMASK, nullptr, &now);
  if (!is_ours(now)) return;
  now = set_of(program_blocks.load());
  ::pthread_sigmask(SIG_SETMASK, &now, nullptr);
}

/// One of the threads that wait for a signal.
std::atomic<pid_t> waiting_thread{0};

/// Runs on any other thread. If nobody waits, which is so in a forked process, too, it is as without us.
void pass_on(int signal) {
  const int error = errno;
  if (::syscall(SYS_tgkill, ::getpid(), waiting_thread.load(), signal) != 0) {
    std::signal(signal, SIG_DFL);
    std::raise(signal);
  }
  errno = error;
}

/// Reads SIGTERM and SIGINT as file events; they stay blocked for this thread while it lives. Other threads
/// pass them on where they would end the process. Only one thread can take a signal, so it notifies all that
/// wait.
class TerminationSignals {
 public:
  TerminationSignals() {
    sigset_t wanted{};
    ::sigemptyset(&wanted);
    for (const int signal : kSignals) ::sigaddset(&wanted, signal);
    ::pthread_sigmask(SIG_BLOCK, &wanted, &before_);
    fd_ = checked(::signalfd(-1, &wanted, SFD_CLOEXEC | SFD_NONBLOCK), "signalfd");
    auto& all = waiters();
    const LockGuard lock(all.mutex);
    all.threads.push_back(this);
    waiting_thread = thread_;
    for (const int signal : kSignals) replace(signal, SIG_DFL, pass_on);
  }
  ~TerminationSignals() {
    auto& all = waiters();
    {
      const LockGuard lock(all.mutex);
      std::erase(all.threads, this);
      if (all.threads.empty()) {
        for (const int signal : kSignals) replace(signal, pass_on, SIG_DFL);
      } else {
        waiting_thread = all.threads.back()->thread_;
      }
    }
    ::close(fd_);
    ::pthread_sigmask(SIG_SETMASK, &before_, nullptr);
  }
  TerminationSignals(const TerminationSignals&) = delete;
  TerminationSignals& operator=(const TerminationSignals&) = delete;
  int fd() const { return fd_; }
  /// It is readable when another thread has taken a signal.
  int notified_fd() const { return notified_.fd(); }
  static std::size_t count() {
    auto& all = waiters();
    const LockGuard lock(all.mutex);
    return all.threads.size();
  }
  bool take() const {
    signalfd_siginfo info{};
    if (::read(fd_, &info, sizeof info) != static_cast<ssize_t>(sizeof info)) return false;
    auto& all = waiters();
    const LockGuard lock(all.mutex);
    for (auto* one : all.threads) one->notified_.ring();
    return true;
  }

 private:
  using Handler = void (*)(int);
  static constexpr std::array<int, 2> kSignals{SIGTERM, SIGINT};

  struct Waiters {
    Mutex mutex;
    std::vector<TerminationSignals*> threads PH_GUARDED_BY(mutex);
  };
  /// Never destroyed, because a thread may still wait while the process exits.
  static Waiters& waiters() {
    static auto& all = *new Waiters;
    return all;
  }

  /// Any other handler is the program's own.
  static void replace(int signal, Handler old, Handler next) {
    struct sigaction action {};
    if (::sigaction(signal, nullptr, &action) != 0 || action.sa_handler != old) return;
    action = {};
    action.sa_handler = next;
    action.sa_flags = SA_RESTART;
    ::sigaction(signal, &action, nullptr);
  }

  const pid_t thread_ = static_cast<pid_t>(::syscall(SYS_gettid));
  Bell notified_;
  sigset_t before_{};
  int fd_ = -1;
};

}  // namespace

sigset_t all_signals_but_faults() {
  sigset_t all{};
  ::sigfillset(&all);
  // Those that report a fault of the thread itself must stay deliverable to it; the last two always are.
  for (const int signal : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP, SIGSYS, SIGKILL, SIGSTOP})
    ::sigdelset(&all, signal);
  return all;
}

SignalsBlocked::SignalsBlocked() {
  [[maybe_unused]] static const int watched = ::pthread_atfork(nullptr, nullptr, take_those_of_the_program);
  const auto all = all_signals_but_faults();
  ::pthread_sigmask(SIG_BLOCK, &all, &before_);
  if (!is_ours(before_)) program_blocks = bits_of(before_);
}

SignalsBlocked::~SignalsBlocked() { ::pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

SignalsOfTheProgram::SignalsOfTheProgram() {
  ::pthread_sigmask(SIG_SETMASK, nullptr, &before_);
  take_those_of_the_program();
}

SignalsOfTheProgram::~SignalsOfTheProgram() { ::pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

Bell::Bell() : fd_(checked(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), "eventfd")) {}

void Bell::ring() {
  const std::uint64_t one = 1;
  [[maybe_unused]] const auto put = ::write(fd(), &one, sizeof one);
}

bool is_termination_pending() {
  sigset_t pending{};
  ::sigpending(&pending);
  return ::sigismember(&pending, SIGTERM) == 1 || ::sigismember(&pending, SIGINT) == 1;
}

std::size_t termination_waiters() { return TerminationSignals::count(); }

bool wait_for_termination_signal(const Bell& bell) {
  TerminationSignals signals;
  std::array<pollfd, 3> fds{
      {{signals.fd(), POLLIN, 0}, {bell.fd(), POLLIN, 0}, {signals.notified_fd(), POLLIN, 0}}};
  for (;;) {
    if (::poll(fds.data(), fds.size(), -1) < 0 && errno != EINTR) {
      throw std::system_error(errno, std::generic_category(), "poll");
    }
    if ((fds[0].revents & POLLIN) != 0 && signals.take()) return true;
    if ((fds[2].revents & POLLIN) != 0) return true;
    if ((fds[1].revents & POLLIN) != 0) return false;
  }
}

}  // namespace processhub::runtime
