// A worker with a bug. Its args say what the bug is and where; the message `go` triggers it in all places
// that a start does not reach.
#pragma once

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <exception>
#include <future>
#include <processhub/processhub.hpp>
#include <string>
#include <thread>
#include <utility>

#include "tests/support/counter_messages.hpp"

#undef NDEBUG
#include <cassert>

namespace faulty {

namespace ph = processhub;
using counter_messages::Get;
using counter_messages::Total;

// NOLINTBEGIN: these faults are intended
[[gnu::noinline]] __attribute__((no_sanitize("undefined"))) inline void write_through_null() {
  volatile int* volatile nowhere = nullptr;
  *nowhere = 1;
}

[[gnu::noinline]] inline int recurse(const volatile char* outer) {
  volatile char frame[1024] = {};
  return outer[0] != 0 ? 0 : recurse(frame) + frame[1];
}

/// Some processors divide by zero without a signal.
[[gnu::noinline]] __attribute__((no_sanitize("undefined"))) inline void divide_by_zero() {
  volatile int zero = 0;
  volatile int seven = 7;
  zero = seven / zero;
  ::raise(SIGFPE);
}

inline void read_behind_end_of_file() {
  const auto* page = ::mmap(nullptr, 1, PROT_READ, MAP_SHARED, ::memfd_create("empty", 0), 0);
  static_cast<void>(*static_cast<const volatile char*>(page));
}

/// A block of this size is freed under the lock of malloc, which stays held.
inline void free_twice() {
  void* volatile block = std::malloc(4096);
  void* volatile neighbour = std::malloc(4096);
  std::free(block);
  std::free(block);
  std::free(neighbour);
}

[[gnu::noinline]] __attribute__((no_sanitize("address"))) inline void smash_stack() {
  auto* frame = static_cast<volatile char*>(__builtin_frame_address(0));
  for (int at = 0; at < 512; ++at) frame[at] = 'A';
  write_through_null();
}

inline void fault(const std::string& bug) {
  const char zero = 0;
  if (bug == "null") write_through_null();
  if (bug == "overflow") recurse(&zero);
  if (bug == "smash") smash_stack();
  if (bug == "bus") read_behind_end_of_file();
  if (bug == "divide") divide_by_zero();
  if (bug == "illegal") __builtin_trap();
  if (bug == "abort") std::abort();
  if (bug == "terminate") std::terminate();
  assert(bug != "assert");
  if (bug == "heap") free_twice();
  if (bug == "exit") std::exit(3);
  if (bug == "quick_exit") std::quick_exit(3);
  if (bug == "hang") std::promise<void>().get_future().wait();
  if (bug == "thread") std::thread(write_through_null).join();
  if (bug != "fork") return;
  const pid_t copy = ::fork();
  if (copy == 0) write_through_null();
  ::waitpid(copy, nullptr, 0);
}
// NOLINTEND

struct Bug {
  std::string bug{};
  std::string in{};
  PROCESSHUB_FIELDS(bug, in)
};
struct Go {
  PROCESSHUB_FIELDS()
};
struct GoInline {
  PROCESSHUB_FIELDS()
};
struct Due {
  PROCESSHUB_FIELDS()
};
struct Count {
  PROCESSHUB_FIELDS()
};

class Faulty : public ph::Worker {
 public:
  using Args = Bug;
  static void handlers(ph::Handlers<Faulty>& h) {
    h.on<&Faulty::go>().on<&Faulty::go_inline>(ph::run_inline).on<&Faulty::due>();
    h.on<&Faulty::count>().on<&Faulty::get>();
  }

  explicit Faulty(Bug args) : args_(std::move(args)) { pass("constructor"); }
  ~Faulty() override { pass("destructor"); }
  void on_start(ph::StartReason /*reason*/) override { pass("on_start"); }
  void on_stop(ph::StopReason /*reason*/) override { pass("on_stop"); }
  ph::Bytes save_state() const {
    if (triggered_) pass("state");
    return std::to_string(total_.total);
  }
  void load_state(std::string_view state) {
    pass("load_state");
    total_.total = std::stoll(std::string(state));
  }

 private:
  void pass(std::string_view place) const {
    if (args_.in == place) fault(args_.bug);
  }

  /// Spoils the state first, which must never be stored.
  ph::Task<> go(const Go& /*message*/) {
    triggered_ = true;
    if (args_.in == "handler") total_.total = -1;
    pass("handler");
    if (args_.in == "timer") ctx().after(std::chrono::milliseconds(1), [this] { pass("timer"); });
    if (args_.in == "reminder") ctx().remind("due", ctx().now(), Due{});
    if (args_.in != "coroutine") co_return;
    co_await ctx().sleep(std::chrono::milliseconds(1));
    pass("coroutine");
  }
  void go_inline(const GoInline& /*message*/) { pass("inline"); }
  void due(const Due& /*message*/) { pass("reminder"); }
  Total count(const Count& /*message*/) { return {++total_.total}; }
  Total get(const Get& /*message*/) { return total_; }

  Bug args_;
  Total total_{};
  bool triggered_ = false;
};

}  // namespace faulty
