#include "tools/hub-bench/floors/pauses.hpp"

#include <sched.h>

#include <chrono>
#include <utility>

#include "tools/hub-bench/measure/own_process.hpp"

namespace processhub::hub_bench {

Pauses::Pauses() {
  cpu_set_t allowed{};
  ::sched_getaffinity(0, sizeof allowed, &allowed);
  for (int core = 0; core < CPU_SETSIZE; ++core)
    if (CPU_ISSET(core, &allowed))
      threads_.emplace_back([this, core](const std::stop_token& stop) { watch(core, stop); });
}

void Pauses::watch(int core, const std::stop_token& stop) {
  constexpr std::chrono::nanoseconds kSleep = std::chrono::milliseconds(5);
  cpu_set_t only{};
  CPU_SET(core, &only);
  ::sched_setaffinity(0, sizeof only, &only);
  for (auto before = now_ns(); !stop.stop_requested();) {
    std::this_thread::sleep_for(kSleep);
    const auto now = now_ns();
    const auto late = now - std::exchange(before, now) - kSleep.count();
    for (auto seen = longest_ns_.load(); late > seen && !longest_ns_.compare_exchange_weak(seen, late);) {
    }
  }
}

}  // namespace processhub::hub_bench
