// A worker whose code can go wrong in every way, and what tests need to see its host.
#pragma once

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <stdexcept>
#include <string>

#include "core/runtime/hosts/host_frames.hpp"
#include "processhub/processhub.hpp"
#include "tests/support/counter_messages.hpp"

namespace processhub::test {

struct Fault {
  std::string kind{};
  PROCESSHUB_FIELDS(kind)
};
/// Asks for the id of the worker's process.
struct Pid {
  using ph_answer = int;
  PROCESSHUB_FIELDS()
};

// NOLINTBEGIN: each line is a bug on purpose
[[gnu::noinline]] inline int overflow_stack(const volatile char* outer) {
  volatile char frame[256]{};
  return outer[0] == 1 ? 0 : overflow_stack(frame) + frame[1];
}

/// The crash handler will write its stack to a full pipe.
inline void block_crash_handler() {
  int ends[2]{};
  if (::pipe(ends) != 0) std::abort();
  const std::string filling(static_cast<std::size_t>(::fcntl(ends[1], F_GETPIPE_SZ)), 'x');
  if (::write(ends[1], filling.data(), filling.size()) < 0) std::abort();
  ::dup2(ends[1], runtime::host::kSharedFd);
}

[[gnu::noinline]] inline void commit_fault(std::string_view kind) {
  static void* volatile kept = nullptr;
  if (kind == "segv")
    *static_cast<volatile int*>(reinterpret_cast<void*>(std::uintptr_t{16} + kind.empty())) = 1;
  if (kind == "block_crash_handler") block_crash_handler();
  if (kind == "abort") std::abort();
  if (kind == "exit") std::exit(3);
  if (kind == "overflow") overflow_stack("");
  if (kind == "kill") ::kill(::getpid(), SIGKILL);
  if (kind == "throw") throw std::runtime_error("asked to throw");
  while (kind == "loop") kept = kept;
  while (kind == "leak") kept = new char[1 << 20];
}
// NOLINTEND

class FaultyCounter final : public Worker {
 public:
  using Args = Fault;  ///< in its constructor
  explicit FaultyCounter(const Args& args) { commit_fault(args.kind); }
  static void handlers(Handlers<FaultyCounter>& h) {
    h.on<&FaultyCounter::add>()
        .on<&FaultyCounter::get>()
        .on<&FaultyCounter::pid>()
        .on<&FaultyCounter::fault>();
  }
  counter_messages::Total& state() { return total_; }

 private:
  counter_messages::Total add(const counter_messages::Add& m) { return {total_.total += m.by}; }
  counter_messages::Total get(const counter_messages::Get&) const { return total_; }
  int pid(const Pid&) const { return ::getpid(); }
  Task<> fault(const Fault& m) {
    if (m.kind == "kill_aside") {
      co_await ctx().sleep(std::chrono::milliseconds(1));
      co_await ctx().blocking([] { commit_fault("kill"); });
    }
    if (m.kind != "blocking") co_return commit_fault(m.kind);
    co_await ctx().blocking([] { commit_fault("segv"); });
  }

  counter_messages::Total total_{};
};

inline bool has_process(int pid) { return std::filesystem::exists("/proc/" + std::to_string(pid)); }

/// Running or as a zombie.
inline bool has_child_process() {
  siginfo_t info{};
  return ::waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

}  // namespace processhub::test
