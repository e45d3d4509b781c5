#include "core/runtime/crash/crash_handler.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <csetjmp>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <mutex>

#include "core/base/dying.hpp"
#include "core/runtime/crash/crash_note.hpp"
#include "core/runtime/crash/crash_site.hpp"
#include "core/runtime/operate/signals.hpp"
#include "core/worker/running_code.hpp"

namespace processhub::runtime {

namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

/// How long a dying node waits for its reporter. A service manager or the end of a container kills the
/// reporter with the node.
constexpr milliseconds kWholeReport{10'000};
/// Without a reporter nothing confirms the publication, which libzmq's thread has yet to send. By default the
/// members wait as long for a silent node.
constexpr milliseconds kUnconfirmedReport{2'000};
/// A step is abandoned at the last of these timer signals. Signals that the thread had no processor for are
/// merged into one, so a step does not expire while the thread waits for its turn on a busy machine.
constexpr milliseconds kFirstStepSignal{250};
constexpr milliseconds kNextStepSignal{20};
constexpr int kStepSignals = 6;

constinit thread_local sigjmp_buf* step_exit = nullptr;
constinit thread_local std::atomic<int> step_signals{0};

/// Sends a signal to the calling thread. It makes system calls, because glibc's wrappers may allocate.
class ThreadTimer {
 public:
  explicit ThreadTimer(int signal) {
    sigevent event{};
    event.sigev_notify = SIGEV_THREAD_ID;
    event.sigev_signo = signal;
    event._sigev_un._tid = ::gettid();
    ::syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &id_);
  }
  ThreadTimer(const ThreadTimer&) = delete;
  ThreadTimer& operator=(const ThreadTimer&) = delete;
  ~ThreadTimer() { ::syscall(SYS_timer_delete, id_); }

  /// A `first` of zero stops the timer.
  void set(milliseconds first, milliseconds interval = {}) const {
    const auto spec = [](milliseconds time) {
      return timespec{time.count() / 1'000, time.count() % 1'000 * 1'000'000};
    };
    const itimerspec times{spec(interval), spec(first)};
    ::syscall(SYS_timer_settime, id_, 0, &times, nullptr);
  }

 private:
  int id_ = -1;
};

/// Runs a step that may fault on corrupt memory, or wait for a lock that a halted thread holds. A timer sends
/// this thread SIGSEGV, which ends the step like a fault.
template <class Step>
[[gnu::noinline]] void try_step(const Step& step) {
  const ThreadTimer timer(SIGSEGV);
  sigjmp_buf exit;
  if (sigsetjmp(exit, 1) == 0) {
    step_signals = 0;
    step_exit = &exit;
    timer.set(kFirstStepSignal, kNextStepSignal);
    step();
  }
  timer.set({});
  step_exit = nullptr;
}

/// True: the signal came from the timer of a step, which continues. Does not return if the calling thread's
/// step has faulted or expired: the report then continues with the next step.
bool handle_signal_in_step(const siginfo_t& info) {
  if (step_exit == nullptr) return false;
  if (info.si_code != SI_TIMER || ++step_signals >= kStepSignals) siglongjmp(*step_exit, 1);
  return true;
}

void print(CrashNote& note, const CrashSite* site) {
  FixedText<1280> line;
  line.add("processhub: ");
  if (note.child.view().empty()) {
    line.add(note.cause.view()).add(" outside of any worker's code; no child is blamed\n");
  } else {
    line.add("child '").add(note.child.view()).add("' crashed node ").add(site->node());
    line.add(" with ").add(note.cause.view()).add(" in ").add(note.place.view()).add("\n");
  }
  for (const auto text : {line.view(), note.stack.view()})
    if (::write(STDERR_FILENO, text.data(), text.size()) < 0) return;
}

/// vfork() runs no fork handlers and copies no page tables: fork() would wait for the lock of malloc.
[[gnu::noinline]] pid_t start_reporter(CrashNote& note, const CrashSite& site) {
  std::array<const char*, kReporterArguments + 1> argv{site.reporter().c_str()};
  argv[kChildArgument] = note.child.c_str();
  argv[kFingerprintArgument] = note.fingerprint.c_str();
  argv[kCauseArgument] = note.cause.c_str();
  argv[kPlaceArgument] = note.place.c_str();
  argv[kStackArgument] = note.stack.c_str();
  argv[kTypeArgument] = note.type.c_str();
  argv[kUidArgument] = note.uid.c_str();
  argv[kTimeArgument] = note.time.c_str();
  // vfork() returns only when the child has read the program, and only SIGKILL interrupts that wait.
  const ThreadTimer limit(SIGKILL);
  limit.set(kWholeReport);
  const pid_t reporter = ::vfork();  // NOLINT(clang-analyzer-security.insecureAPI.vfork)
  if (reporter != 0) return reporter;
  // NOLINTBEGIN(clang-analyzer-unix.Vfork): the child has its own table of descriptors
  ::dup2(site.contacts_fd(), STDIN_FILENO);
  ::fcntl(STDIN_FILENO, F_SETFD, 0);
  ::syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, 0);  // the node's sockets must close when it dies
  ::execve(argv[0], const_cast<char* const*>(argv.data()), environ);
  // NOLINTEND(clang-analyzer-unix.Vfork)
  ::_exit(EXIT_FAILURE);
}

/// False: the reporter has failed, or has not ended in time.
bool wait_for_reporter(pid_t reporter, steady_clock::time_point deadline) {
  int status = 0;
  // If the program ignores SIGCHLD, waitpid() fails once the reporter has ended.
  while (::waitpid(reporter, &status, WNOHANG) == 0) {
    if (steady_clock::now() >= deadline) return false;
    ::poll(nullptr, 0, 1);
  }
  return status == 0;
}

/// Runs on the faulting thread, whatever state the process is in. `note` has its cause. If `blamed` has no
/// site, no child is blamed, and the note is only printed.
void report_crash(CrashNote& note, const RunningCode& blamed, const void* handler_return) {
  const auto began = steady_clock::now();
  const auto blocked = all_signals_but_faults();  // a SIGPIPE from standard error must not end the report
  ::pthread_sigmask(SIG_SETMASK, &blocked, nullptr);
  if (blamed.site != nullptr) try_step([&] { note.blame(blamed); });
  const auto* site = note.child.view().empty() ? nullptr : blamed.site;
  // First, because the members' failure detectors do not wait for the stack or the reporter.
  bool published = false;
  if (site != nullptr) try_step([&] { published = site->publish(note); });
  try_step([&] { note.walk_stack(); });
  try_step([&] { note.name_frames(handler_return); });
  const pid_t reporter = site != nullptr && site->problem().empty() ? start_reporter(note, *site) : -1;
  try_step([&] { print(note, blamed.site); });
  if (reporter > 0 && wait_for_reporter(reporter, began + kWholeReport)) return;
  while (published && steady_clock::now() < began + kUnconfirmedReport) ::poll(nullptr, 0, 1);
}

constexpr std::array kFatalSignals{SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT};

std::array<struct sigaction, NSIG> earlier_actions{};
std::atomic<pid_t> process_with_hub{0};
constinit thread_local bool this_thread_faulted = false;
CrashNote the_note;  // written by the one thread that has set process_is_dying

/// By the kernel for an instruction of this thread, or by raise() and abort(). Not a failing memory module.
bool is_own_fault(int signal, const siginfo_t& info) {
  if (signal == SIGBUS && (info.si_code == BUS_MCEERR_AR || info.si_code == BUS_MCEERR_AO)) return false;
  return info.si_code > 0 || (info.si_code == SI_TKILL && info.si_pid == ::getpid());
}

/// A forked copy of the process is no node.
bool is_in_worker_code() {
  return running_code.site != nullptr && running_code.place.name != nullptr &&
         running_code.site->process() == ::getpid();
}

/// Returns only on the first thread that faults.
void begin_dying() {
  if (process_is_dying.exchange(true)) wait_for_process_end();
  this_thread_faulted = true;
}

bool is_handler(const struct sigaction& action) {
  return action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN;
}

/// As the kernel would have called it.
void call_earlier_handler(int signal, siginfo_t* info, void* context) {
  const auto& earlier = earlier_actions[signal];
  if (!is_handler(earlier)) return;
  if ((earlier.sa_flags & SA_RESETHAND) != 0) std::signal(signal, SIG_DFL);
  auto blocked = earlier.sa_mask;
  if ((earlier.sa_flags & SA_NODEFER) == 0) ::sigaddset(&blocked, signal);
  ::pthread_sigmask(SIG_BLOCK, &blocked, nullptr);
  if ((earlier.sa_flags & SA_SIGINFO) != 0)
    earlier.sa_sigaction(signal, info, context);
  else
    earlier.sa_handler(signal);
}

/// With the original siginfo, so that a core dump shows the real fault.
[[noreturn]] void die_of(int signal, siginfo_t* info) {
  std::signal(signal, SIG_DFL);
  sigset_t only{};
  ::sigemptyset(&only);
  ::sigaddset(&only, signal);
  ::pthread_sigmask(SIG_UNBLOCK, &only, nullptr);
  ::syscall(SYS_rt_tgsigqueueinfo, ::getpid(), ::gettid(), signal, info);
  std::raise(signal);
  ::_exit(128 + signal);  // PID 1 ignores the signals that it raises
}

void on_fatal_signal(int signal, siginfo_t* info, void* context) {
  if (handle_signal_in_step(*info)) return;
  const int saved_errno = errno;
  const bool own = is_own_fault(signal, *info);
  const auto& earlier = earlier_actions[signal];
  if (!this_thread_faulted) {
    halt_if_dying();
    const bool blames = own && is_in_worker_code();
    // Outside of workers the program's own handler decides, and may recover.
    if (!blames && (is_handler(earlier) || (earlier.sa_handler == SIG_IGN && !own))) {
      call_earlier_handler(signal, info, context);
      errno = saved_errno;
      return;
    }
    if (own && (blames || process_with_hub == ::getpid())) {
      begin_dying();
      the_note.describe_signal(signal, *info);
      report_crash(the_note, blames ? running_code : RunningCode(), __builtin_return_address(0));
    }
  }
  call_earlier_handler(signal, info, context);
  die_of(signal, info);
}

/// Static destructors and other exit handlers are skipped: they would wait for the halted threads.
void on_exit_of_worker(int status, void* /*unused*/) {
  the_note.describe_exit(status);
  report_crash(the_note, running_code, __builtin_return_address(0));
  if (::ftrylockfile(stdout) == 0) std::fflush(stdout);
  ::_exit(status);
}

void on_quick_exit() {
  if (!is_in_worker_code()) return;
  begin_dying();
  the_note.cause.add("quick_exit()");
  report_crash(the_note, running_code, __builtin_return_address(0));
}

/// Lives as long as a thread that runs workers.
class ThreadGuard {
 public:
  /// Without a signal stack a stack overflow would go unreported. Its pages cost nothing until then.
  ThreadGuard() {
    constexpr std::size_t kEnough = 32U << 10;
    if (::sigaltstack(nullptr, &before_) != 0 || before_.ss_size >= kEnough) return;
    stack_ =
        ::mmap(nullptr, kStackSize, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    const stack_t own{stack_, 0, kStackSize};
    if (stack_ != MAP_FAILED) ::sigaltstack(&own, nullptr);
  }
  ThreadGuard(const ThreadGuard&) = delete;
  ThreadGuard& operator=(const ThreadGuard&) = delete;

  /// exit() runs the calling thread's thread-local destructors first, and then the handler that was
  /// registered last.
  ~ThreadGuard() {
    if (is_in_worker_code() && !this_thread_faulted) {
      begin_dying();
      if (::on_exit(on_exit_of_worker, nullptr) != 0) on_exit_of_worker(EXIT_FAILURE, nullptr);
      return;
    }
    stack_t now{};
    if (stack_ == MAP_FAILED || ::sigaltstack(nullptr, &now) != 0) return;
    if (now.ss_sp != stack_ || ::sigaltstack(&before_, nullptr) == 0) ::munmap(stack_, kStackSize);
  }

 private:
  static constexpr std::size_t kStackSize = 256U << 10;  // earlier handlers run on it, too
  stack_t before_{};
  void* stack_ = MAP_FAILED;
};

}  // namespace

void prepare_thread_for_crashes() {
  thread_is_prepared_for_crashes = true;
  thread_local const ThreadGuard guard;
}

void install_crash_handler() {
  process_with_hub = ::getpid();
  static std::once_flag once;
  std::call_once(once, [] {
    CrashNote::prepare();
    std::at_quick_exit(on_quick_exit);
    struct sigaction action {};
    action.sa_sigaction = on_fatal_signal;
    action.sa_flags =
        SA_SIGINFO | SA_ONSTACK | SA_NODEFER | SA_RESTART;  // a step of the report may fault, too
    for (const int signal : kFatalSignals) ::sigaction(signal, &action, &earlier_actions[signal]);
  });
}

}  // namespace processhub::runtime
