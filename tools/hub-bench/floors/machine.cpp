#include <sched.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <thread>
#include <utility>

#include "tools/hub-bench/floors/machine.hpp"
#include "tools/hub-bench/measure/own_process.hpp"

namespace processhub::hub_bench {

/// The best of many short rallies: in the others a thread had no core.
double core_distance() {
  constexpr std::int64_t kTime = 20'000'000;
  constexpr int kLooks = 100'000;  // of a rally
  struct alignas(128) Ball {
    std::atomic<bool> away{false};
  } ball;
  const std::jthread partner([&ball](const std::stop_token& stop) {
    while (!stop.stop_requested())
      if (ball.away.load()) ball.away.store(false);
  });
  double best = kTime;
  for (auto since = now_ns(), end = since + kTime; since < end; since = now_ns()) {
    int ways = 1;
    for (int look = 0; look < kLooks; ++look) {
      if (ball.away.load()) continue;
      ball.away.store(true);
      ways += 2;
    }
    best = std::min(best, static_cast<double>(now_ns() - since) / ways);
  }
  return best;
}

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
