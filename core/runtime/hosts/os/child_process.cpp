#include "core/runtime/hosts/os/child_process.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <system_error>
#include <vector>

namespace processhub::runtime {

namespace {

int checked(long result, const char* what) {
  if (result < 0) throw std::system_error(errno, std::generic_category(), what);
  return static_cast<int>(result);
}

/// So that putting one descriptor in its place in the child does not overwrite another.
UniqueFd above_those_of_a_host(const UniqueFd& fd) {
  return UniqueFd(checked(::fcntl(fd.get(), F_DUPFD_CLOEXEC, host::kSharedFd + 1), "fcntl"));
}

/// Sealed, so that a host can neither fill the memory with it nor cut it short.
UniqueFd make_shared_file() {
  const UniqueFd file(
      checked(::memfd_create("processhub-host", MFD_CLOEXEC | MFD_ALLOW_SEALING), "memfd_create"));
  checked(::ftruncate(file.get(), host::Progress::kFileSize), "ftruncate");
  checked(::fcntl(file.get(), F_ADD_SEALS, F_SEAL_GROW | F_SEAL_SHRINK | F_SEAL_SEAL), "fcntl");
  checked(::lseek(file.get(), host::Progress::kStackAt, SEEK_SET), "lseek");
  return above_those_of_a_host(file);
}

/// Everything that the child needs before execve(), because it must not allocate.
struct Launch {
  const char* path = nullptr;
  std::vector<const char*> arguments{};
  std::vector<const char*> variables{};
  int socket = -1;
  int shared = -1;
  rlim_t memory = 0;
  bool ends_with_thread = true;
  pid_t node = ::getpid();
  long open_files = ::sysconf(_SC_OPEN_MAX);
};

/// In the child of vfork(), which shares the node's memory: only system calls. posix_spawn() cannot set the
/// signal for the parent's death, nor a limit.
[[noreturn, gnu::no_sanitize_address, gnu::no_sanitize_thread]] void become_host(const Launch& launch) {
  // A forked copy of the node keeps the GroupGuard open.
  if (launch.ends_with_thread) ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != launch.node) ::_exit(EXIT_FAILURE);
  ::setpgid(0, 0);  // Ctrl-C is for the node, which then stops its workers in order
  ::syscall(SYS_dup3, launch.socket, host::kSocketFd, 0);
  ::syscall(SYS_dup3, launch.shared, host::kSharedFd, 0);
  if (::syscall(SYS_close_range, host::kSharedFd + 1, ~0U, 0) != 0)
    for (long fd = host::kSharedFd + 1; fd < launch.open_files; ++fd) ::syscall(SYS_close, fd);
  ::syscall(SYS_close, STDIN_FILENO);
  ::syscall(SYS_openat, AT_FDCWD, "/dev/null", O_RDONLY);
  // If the machine runs out of memory, a host should go before its node.
  if (const auto score = ::syscall(SYS_openat, AT_FDCWD, "/proc/self/oom_score_adj", O_WRONLY); score >= 0) {
    ::syscall(SYS_write, score, "1000", 4);
    ::syscall(SYS_close, score);
  }
  const rlimit limit{launch.memory, launch.memory};
  if (launch.memory != 0) ::setrlimit(RLIMIT_DATA, &limit);
  const std::array<std::uint64_t, 4> default_action{};  // the kernel's struct sigaction with SIG_DFL
  for (int signal = 1; signal < NSIG; ++signal)
    if (signal != SIGPIPE)
      ::syscall(SYS_rt_sigaction, signal, default_action.data(), nullptr, sizeof(std::uint64_t));
  const std::uint64_t none = 0;
  ::syscall(SYS_rt_sigprocmask, SIG_SETMASK, &none, nullptr, sizeof none);
  ::execve(launch.path, const_cast<char* const*>(launch.arguments.data()),
           const_cast<char* const*>(launch.variables.data()));
  constexpr int kNotRun = 127;  // as in a shell
  ::_exit(kNotRun);
}

/// fork() would copy the page tables of the node, and run the program's fork handlers.
[[gnu::noinline]] pid_t start_process(const Launch& launch) {
  const pid_t child = ::vfork();        // NOLINT(clang-analyzer-security.insecureAPI.vfork)
  if (child == 0) become_host(launch);  // NOLINT(clang-analyzer-unix.Vfork)
  return child;
}

std::string name_of(int signal) {
  constexpr std::array<std::pair<int, const char*>, 11> kNames{{{SIGSEGV, "SIGSEGV"},
                                                                {SIGBUS, "SIGBUS"},
                                                                {SIGFPE, "SIGFPE"},
                                                                {SIGILL, "SIGILL"},
                                                                {SIGABRT, "SIGABRT"},
                                                                {SIGTRAP, "SIGTRAP"},
                                                                {SIGPIPE, "SIGPIPE"},
                                                                {SIGKILL, "SIGKILL"},
                                                                {SIGTERM, "SIGTERM"},
                                                                {SIGINT, "SIGINT"},
                                                                {SIGHUP, "SIGHUP"}}};
  const auto* known = std::ranges::find(kNames, signal, &std::pair<int, const char*>::first);
  return known != kNames.end() ? known->second : "signal " + std::to_string(signal);
}

UniqueFd open_pidfd(pid_t process) {
  return UniqueFd(static_cast<int>(::syscall(SYS_pidfd_open, process, 0)));
}

void pass_credentials(int socket, int is_on) {
  ::setsockopt(socket, SOL_SOCKET, SO_PASSCRED, &is_on, sizeof is_on);
}

}  // namespace

ChildProcess::ChildProcess(const HostCommand& command, std::uint64_t memory) : shared_(make_shared_file()) {
  std::array<int, 2> ends{};
  checked(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), "socketpair");
  socket_ = host::SocketStream(UniqueFd(ends[0]));
  const auto of_host = above_those_of_a_host(UniqueFd(ends[1]));
  const timeval timeout{0, std::chrono::microseconds(kPollInterval).count()};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    checked(::setsockopt(socket_.fd(), SOL_SOCKET, option, &timeout, sizeof timeout), "setsockopt");
  pass_credentials(socket_.fd(), 1);

  Launch launch{.path = command.path.c_str(),
                .socket = of_host.get(),
                .shared = shared_.get(),
                .memory = memory,
                .ends_with_thread = !command.outlives_thread};
  const auto marker = std::string(host::kHostVariable) + "=1";
  for (const auto& argument : command.arguments) launch.arguments.push_back(argument.c_str());
  launch.variables.push_back(marker.c_str());
  for (const auto& variable : command.variables) launch.variables.push_back(variable.c_str());
  for (char** variable = environ; *variable != nullptr; ++variable) launch.variables.push_back(*variable);
  launch.arguments.push_back(nullptr);
  launch.variables.push_back(nullptr);

  sigset_t all{};
  sigset_t before{};
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);  // no handler of the program may run in the child
  const auto child = start_process(launch);
  const int error = errno;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  errno = error;
  pid_ = checked(child, "vfork");
  pidfd_ = open_pidfd(pid_);
  try {
    guards_.emplace_back(pid_);
  } catch (const std::system_error&) {
    ChildProcess::end({});
    throw;
  }
}

std::optional<std::size_t> ChildProcess::receive(std::span<char> into) {
  if (writer_ != 0) return socket_.receive(into);
  char first = 0;
  iovec data{&first, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(ucred))> control{};
  msghdr message{};
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  const auto count = ::recvmsg(socket_.fd(), &message, MSG_PEEK | MSG_CMSG_CLOEXEC);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return 0;
  if (count <= 0) return std::nullopt;
  ucred sender{};
  if (const auto* header = CMSG_FIRSTHDR(&message); header != nullptr && header->cmsg_type == SCM_CREDENTIALS)
    std::memcpy(&sender, CMSG_DATA(header), sizeof sender);
  pass_credentials(socket_.fd(), 0);
  follow(sender.pid > 0 ? sender.pid : pid_);
  return socket_.receive(into);
}

/// A wrapper such as `timeout` puts the host into a process group of its own.
void ChildProcess::follow(pid_t writer) {
  writer_ = writer;
  if (writer == pid_) return;
  writer_fd_ = open_pidfd(writer);
  if (const auto group = ::getpgid(writer); group > 1 && group != pid_ && group != ::getpgrp())
    guards_.emplace_back(group);
}

/// If the program ignores SIGCHLD, the kernel reaps the process and waitid() fails.
bool ChildProcess::child_has_ended() const {
  siginfo_t info{};
  return ::waitid(P_PID, static_cast<id_t>(pid_), &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
         info.si_pid != 0;
}

bool ChildProcess::has_ended() const {
  pollfd exit{writer_fd_.get(), POLLIN, 0};
  return is_wrapped() ? ::poll(&exit, 1, 0) > 0 : child_has_ended();
}

bool ChildProcess::has_crashed() const {
  std::uint64_t blamed = 0;
  return ::pread(shared_.get(), &blamed, sizeof blamed, offsetof(host::Progress, blamed)) > 0 && blamed != 0;
}

void ChildProcess::abort() {
  if (!has_ended()) ::kill(pid(), SIGABRT);
}

/// Only its exit status tells how the host behind a wrapper has ended, so the wrapper is awaited too.
ChildProcess::Remains ChildProcess::end(std::chrono::milliseconds patience) {
  Remains remains;
  if (pid_ == 0) return remains;
  const auto deadline = std::chrono::steady_clock::now() + patience;
  constexpr int kPauseMs = 10;
  while (!(has_ended() && child_has_ended()) && std::chrono::steady_clock::now() < deadline) {
    pollfd exit{has_ended() ? pidfd_.get() : exit_fd(), POLLIN, 0};
    ::poll(&exit, 1, kPauseMs);
  }
  const bool is_killed = !has_ended();
  const bool has_status = child_has_ended();
  if (is_killed) ::kill(pid(), SIGKILL);
  if (!has_status) ::kill(pid_, SIGKILL);
  ::kill(-pid_, SIGKILL);  // what its workers have started
  guards_.clear();
  reap(remains);
  if (is_killed || !has_status) remains = {is_killed ? "was killed" : "died"};
  Bytes file(host::Progress::kFileSize, '\0');
  if (::pread(shared_.get(), file.data(), file.size(), 0) > 0) {
    remains.progress = {protocol::load_le<std::uint64_t>(file.data()),
                        protocol::load_le<std::uint64_t>(file.data() + sizeof(std::uint64_t))};
    remains.stack = file.c_str() + host::Progress::kStackAt;
  }
  shared_.reset();
  pidfd_.reset();
  writer_fd_.reset();
  return remains;
}

void ChildProcess::reap(Remains& remains) {
  siginfo_t info{};
  while (::waitid(P_PID, static_cast<id_t>(pid_), &info, WEXITED) != 0 && errno == EINTR) {
  }
  pid_ = 0;
  constexpr int kSignalBase = 128;  // of the status with which a shell reports a signal
  const bool reports_signal = is_wrapped() && info.si_code == CLD_EXITED && info.si_status > kSignalBase &&
                              info.si_status < kSignalBase + SIGRTMIN;
  const int status = info.si_status - (reports_signal ? kSignalBase : 0);
  if (info.si_pid == 0) {
    remains.cause = "died";
  } else if (info.si_code == CLD_EXITED && !reports_signal) {
    remains.cause = "exited with status " + std::to_string(status);
  } else {
    remains.cause = "died of " + name_of(status);
    remains.from_outside = status == SIGKILL || status == SIGTERM || status == SIGINT || status == SIGHUP;
  }
}

}  // namespace processhub::runtime
