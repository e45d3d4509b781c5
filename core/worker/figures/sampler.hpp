// Sampler: decides which messages are timed exactly. Reading that clock costs as much as a short handler, so
// it picks every message of a slow stream, and about 500 a second of a fast one. Any thread: a race only
// changes which message is picked.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

#include "processhub/time.hpp"

namespace processhub::runtime {

class Sampler {
 public:
  /// Asked once for each message. After true, call note().
  bool is_due() {
    const auto left = to_skip_.load(std::memory_order_relaxed);
    if (left != 0) to_skip_.store(left - 1, std::memory_order_relaxed);
    return left == 0;
  }

  /// Returns `now`.
  Time note(Time now) {
    constexpr std::chrono::milliseconds kInterval{2};
    constexpr std::uint32_t kWidestGap = 127;
    const auto since = now - last_.load(std::memory_order_relaxed);
    const auto gap = gap_.load(std::memory_order_relaxed);
    const auto next = since < kInterval ? std::min(2 * gap + 1, kWidestGap)
                                        : static_cast<std::uint32_t>(gap / (1 + since / kInterval));
    last_.store(now, std::memory_order_relaxed);
    gap_.store(next, std::memory_order_relaxed);
    to_skip_.store(next, std::memory_order_relaxed);
    return now;
  }

 private:
  std::atomic<std::uint32_t> to_skip_{0};
  std::atomic<std::uint32_t> gap_{0};
  std::atomic<Time> last_{};
};

}  // namespace processhub::runtime
