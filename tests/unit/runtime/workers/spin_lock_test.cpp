#include "core/base/spin.hpp"

#include <doctest/doctest.h>

#include <array>
#include <mutex>
#include <thread>

namespace processhub::runtime::spin_lock_test {

TEST_CASE("spin lock: one thread at a time, also when the holder gives its core away") {
  constexpr int kThreads = 8;
  constexpr int kRounds = 5'000;
  SpinLock lock;
  int count = 0;
  const auto add = [&] {
    for (int round = 0; round < kRounds; ++round) {
      const std::lock_guard held(lock);
      const int before = count;
      if (round % 100 == 0) std::this_thread::yield();
      count = before + 1;
    }
  };
  std::array<std::thread, kThreads> threads;
  for (auto& thread : threads) thread = std::thread(add);
  for (auto& thread : threads) thread.join();
  CHECK(count == kThreads * kRounds);
}

}  // namespace processhub::runtime::spin_lock_test
