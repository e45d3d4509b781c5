#include "core/runtime/host_side/os/host_crash.hpp"

#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <new>
#include <system_error>

#include "core/runtime/crash/crash_handler.hpp"

namespace processhub::runtime {

namespace {

constexpr std::size_t kReserveSize = 4U << 20;

/// How the process ends, which the node reports as the cause.
struct HostEnding {
  int signal = 0;  ///< 0: it exits
  int status = 0;
};

struct DyingHost {
  pid_t process = 0;
  NodeConnection* node = nullptr;
  char* shared = nullptr;
  void* reserve = nullptr;  ///< memory for naming the frames when the limit is reached
  std::atomic<bool> is_dying{false};
  HostEnding ending{};
  CrashNote note{};
};
DyingHost dying_host;
constinit thread_local std::uint64_t blamed_object = 0;

void write_to_node(std::string_view text) {
  [[maybe_unused]] const auto written = ::write(host::kSharedFd, text.data(), text.size());
}

void end_without_stack(int /*alarm*/) {
  if (dying_host.ending.signal == 0) ::_exit(dying_host.ending.status);
  std::signal(dying_host.ending.signal, SIG_DFL);
  ::kill(dying_host.process, dying_host.ending.signal);
}

/// False in a forked copy, and on every thread but the first that gets here.
bool begin_last_words(HostEnding ending) {
  if (::getpid() != dying_host.process || dying_host.is_dying.exchange(true)) return false;
  dying_host.ending = ending;
  std::signal(SIGALRM, end_without_stack);
  ::alarm(1);  // naming the frames may be slow, or wait for a lock that this thread holds
  const bool is_main = ::gettid() == dying_host.process;
  protocol::store_le(dying_host.shared + offsetof(host::Progress, blamed),
                     blamed_object != 0 ? blamed_object : host::Progress::kNobody);
  if (is_main) dying_host.node->flush_finished();
  return true;
}

void write_stack(const void* handler_return) {
  auto& note = dying_host.note;
  write_to_node(note.cause.add("\n").view());
  note.walk_stack();
  note.name_frames(handler_return);
  write_to_node(note.stack.view());
}

/// The action is the default one again, so a fault in here ends the process too.
void on_fault_in_host(int signal, siginfo_t* info, void* /*context*/) {
  if (begin_last_words({.signal = signal})) {
    dying_host.note.describe_signal(signal, *info);
    write_stack(__builtin_return_address(0));
  }
  std::raise(signal);
}

/// Static destructors are skipped: other threads may still use what they destroy.
void on_exit_in_host(int status, void* /*unused*/) {
  if (!begin_last_words({.status = status})) return;
  dying_host.note.describe_exit(status);
  write_stack(__builtin_return_address(0));
  std::fflush(stdout);
  ::_exit(status);
}

/// An exception would leave the leaked memory in the host, and the next allocation of any worker would fail.
void on_out_of_memory() {
  if (begin_last_words({.status = EXIT_FAILURE})) {
    ::munmap(dying_host.reserve, kReserveSize);
    dying_host.note.cause.add("out of memory");
    write_stack(__builtin_return_address(0));
  }
  ::_exit(EXIT_FAILURE);
}

}  // namespace

void prepare_host_for_crashes(NodeConnection& node) {
  void* shared =
      ::mmap(nullptr, sizeof(host::Progress), PROT_READ | PROT_WRITE, MAP_SHARED, host::kSharedFd, 0);
  if (shared == MAP_FAILED) throw std::system_error(errno, std::generic_category(), "mmap");
  dying_host.process = ::getpid();
  dying_host.node = &node;
  dying_host.shared = static_cast<char*>(shared);
  CrashNote::prepare();
  prepare_thread_for_crashes();
  struct sigaction action {};
  action.sa_sigaction = on_fault_in_host;
  action.sa_flags = static_cast<int>(SA_SIGINFO | SA_ONSTACK | SA_NODEFER | SA_RESETHAND);
  for (const int signal : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) ::sigaction(signal, &action, nullptr);
  ::on_exit(on_exit_in_host, nullptr);
  if (rlimit limit{}; ::getrlimit(RLIMIT_DATA, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return;
  dying_host.reserve =
      ::mmap(nullptr, kReserveSize, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  std::set_new_handler(on_out_of_memory);
}

void note_step_begun(std::uint64_t step) {
  protocol::store_le(dying_host.shared + offsetof(host::Progress, step), step);
  std::atomic_signal_fence(std::memory_order_seq_cst);
}

std::uint64_t exchange_blamed_object(std::uint64_t object) {
  if (!thread_is_prepared_for_crashes) prepare_thread_for_crashes();
  return std::exchange(blamed_object, object);
}

}  // namespace processhub::runtime
