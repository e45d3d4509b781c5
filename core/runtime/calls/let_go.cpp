#include "core/runtime/calls/let_go.hpp"

#include <chrono>
#include <utility>
#include <vector>

#include "core/base/home_process.hpp"
#include "core/base/thread_roster.hpp"

namespace processhub::runtime {
namespace {

/// The end of the program waits for them.
class Ends {
 public:
  Ends() = default;
  Ends(const Ends&) = delete;
  Ends& operator=(const Ends&) = delete;
  ~Ends() {
    if (!home_.left()) threads_.join_until(std::chrono::steady_clock::now() + std::chrono::hours(24));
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

void detail::run_elsewhere(std::function<void()> end) {
  static Ends all;
  all.add(std::move(end));
}

void detail::leave_alone(void* object) {
  static auto& all = *std::make_unique<std::vector<void*>>().release();
  all.push_back(object);
}

}  // namespace processhub::runtime
