// Measurements of the machine itself, to put the figures of a run in context.
#pragma once

#include <atomic>
#include <cstdint>
#include <stop_token>
#include <thread>
#include <vector>

namespace processhub::hub_bench {

// How far apart two cores are. The host of a virtual machine changes that at any time, and with it every rate
// between two threads.

/// Nanoseconds that a cache line takes from one thread to another, now. Takes 20 ms.
double core_distance();

/// The floor of a stall. A thread on each core sleeps for 5 ms, again and again; how much later
/// it wakes up is time in which the machine ran nobody there. Virtual machines stand still now and then.
class Pauses {
 public:
  Pauses();
  /// In ms, since it was made.
  double longest() const { return static_cast<double>(longest_ns_.load()) / 1e6; }

 private:
  void watch(int core, const std::stop_token& stop);

  std::atomic<std::int64_t> longest_ns_{0};
  std::vector<std::jthread> threads_{};
};

}  // namespace processhub::hub_bench
