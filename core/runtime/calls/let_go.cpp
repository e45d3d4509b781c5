#include "core/runtime/calls/let_go.hpp"

#include <chrono>
#include <utility>
#include <vector>

#include "core/base/home_process.hpp"
#include "core/base/thread_roster.hpp"

namespace processhub::runtime {
namespace {

constinit thread_local bool has_left_handler = false;

/// exit() destroys the thread-local objects of its thread before any static object.
struct ExitWatch {
  ExitWatch() = default;
  ExitWatch(const ExitWatch&) = delete;
  ExitWatch& operator=(const ExitWatch&) = delete;
  ~ExitWatch() { has_left_handler = true; }
};

/// The end of the program waits for them, unless it runs in a handler, for which they may be waiting.
class Ends {
 public:
  Ends() = default;
  Ends(const Ends&) = delete;
  Ends& operator=(const Ends&) = delete;
  ~Ends() {
    if (home_.left() || detail::is_exiting()) return;
    threads_.join_until(std::chrono::steady_clock::now() + std::chrono::hours(24));
  }
  void add(std::function<void()> end) {
    threads_.reap();
    threads_.spawn([end = std::move(end)](ThreadRoster::Id) { end(); });
  }

 private:
  const HomeProcess home_{};
  ThreadRoster& threads_ = *std::make_unique<ThreadRoster>().release();  // a fork leaves its threads behind
};

}  // namespace

void watch_for_exit() { static thread_local const ExitWatch watch; }

bool detail::is_exiting() { return has_left_handler; }

void detail::run_elsewhere(std::function<void()> end) {
  static Ends all;
  all.add(std::move(end));
}

void detail::leave_alone(void* object) {
  static auto& all = *std::make_unique<std::vector<void*>>().release();
  all.push_back(object);
}

}  // namespace processhub::runtime
