#include "tools/hub-bench/floors/core_distance.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <thread>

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

}  // namespace processhub::hub_bench
