// SpinLock: for what each message passes, mostly held for a few instructions. A std::mutex costs system calls
// whenever a sender and a turn meet in it.
#pragma once

#include <atomic>
#include <chrono>
#include <thread>

#include "core/base/spin.hpp"

namespace processhub {

class SpinLock {
 public:
  void lock() {
    if (!try_lock()) wait();
  }
  bool try_lock() { return !held_.exchange(true, std::memory_order_acquire); }
  void unlock() { held_.store(false, std::memory_order_release); }

 private:
  /// In the end it sleeps: a holder that has lost its core, perhaps to this very thread, must get it back.
  [[gnu::noinline]] void wait() {
    constexpr unsigned kSpins = 64;
    constexpr unsigned kPauses = 16;
    constexpr std::chrono::microseconds kPause{1};
    constexpr std::chrono::microseconds kSleep{20};
    for (unsigned looks = 0; held_.load(std::memory_order_relaxed) || !try_lock(); ++looks) {
      if (looks < kSpins)
        spin_once();
      else if (looks < kSpins + kPauses)
        spin_for(kPause);
      else
        std::this_thread::sleep_for(kSleep);
    }
  }

  std::atomic<bool> held_{false};
};

}  // namespace processhub
