// StallMeter: the longest time for which this machine has kept a thread waiting. A thread of its own measures
// how late it wakes up. Any thread may read the result.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <thread>

namespace live {

class StallMeter {
 public:
  ~StallMeter() { stop_.set_value(); }
  std::chrono::nanoseconds longest() const { return longest_; }

 private:
  void measure(const std::future<void>& stop) {
    constexpr std::chrono::milliseconds kStep{5};
    for (auto before = std::chrono::steady_clock::now();
         stop.wait_for(kStep) == std::future_status::timeout;) {
      const auto now = std::chrono::steady_clock::now();
      longest_ = std::max(longest(), now - before - kStep);
      before = now;
    }
  }

  std::atomic<std::chrono::nanoseconds> longest_{};
  std::promise<void> stop_{};
  std::jthread thread_{[this, stop = stop_.get_future()] { measure(stop); }};
};

}  // namespace live
