#include "core/runtime/crash/crash_report.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csetjmp>
#include <csignal>
#include <ctime>

#include "core/runtime/crash/crash_site.hpp"
#include "core/runtime/operate/signals.hpp"

namespace processhub::runtime {

namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

/// The other nodes give up a silent node after about two seconds.
constexpr milliseconds kWholeReport{1'000};
constexpr milliseconds kOneStep{250};

constinit thread_local sigjmp_buf* step_exit = nullptr;

/// Runs a step that may fault on corrupt memory, or wait for a lock that a halted thread holds. After
/// kOneStep a timer sends this thread a SIGSEGV, which ends the step like a fault.
template <class Step>
[[gnu::noinline]] void try_step(const Step& step) {
  sigevent event{};
  event.sigev_notify = SIGEV_THREAD_ID;
  event.sigev_signo = SIGSEGV;
  event._sigev_un._tid = ::gettid();
  int timer = -1;
  ::syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &timer);  // glibc's wrapper may allocate
  const itimerspec limit{{}, {0, std::chrono::nanoseconds(kOneStep).count()}};
  sigjmp_buf exit;
  if (sigsetjmp(exit, 1) == 0) {
    step_exit = &exit;
    ::syscall(SYS_timer_settime, timer, 0, &limit, nullptr);
    step();
  }
  ::syscall(SYS_timer_delete, timer);
  step_exit = nullptr;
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
  const pid_t reporter = ::vfork();  // NOLINT(clang-analyzer-security.insecureAPI.vfork)
  if (reporter != 0) return reporter;
  // NOLINTBEGIN(clang-analyzer-unix.Vfork): the child has its own table of descriptors
  ::dup2(site.contacts_fd(), STDIN_FILENO);
  ::fcntl(STDIN_FILENO, F_SETFD, 0);
  ::execve(argv[0], const_cast<char* const*>(argv.data()), environ);
  // NOLINTEND(clang-analyzer-unix.Vfork)
  ::_exit(EXIT_FAILURE);
}

}  // namespace

void leave_failed_report_step() {
  if (step_exit != nullptr) siglongjmp(*step_exit, 1);
}

void report_crash(CrashNote& note, const RunningCode& blamed, const void* handler_return) {
  const auto deadline = steady_clock::now() + kWholeReport;
  const auto blocked = all_signals_but_faults();  // a SIGPIPE from standard error must not end the report
  ::pthread_sigmask(SIG_SETMASK, &blocked, nullptr);
  if (blamed.site != nullptr) try_step([&] { note.blame(blamed); });
  try_step([&] { note.walk_stack(); });
  try_step([&] { note.name_frames(handler_return); });
  const bool reports = !note.child.view().empty() && blamed.site->problem().empty();
  const pid_t reporter = reports ? start_reporter(note, *blamed.site) : -1;
  try_step([&] { print(note, blamed.site); });
  // If the program ignores SIGCHLD, waitpid() fails once the reporter has ended.
  while (reporter > 0 && ::waitpid(reporter, nullptr, WNOHANG) == 0 && steady_clock::now() < deadline)
    ::poll(nullptr, 0, 1);
}

}  // namespace processhub::runtime
