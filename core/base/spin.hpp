// Waits of microseconds, in which a thread keeps its core. One that yields to a busy thread is paused for a
// time slice, and nobody can wake it.
#pragma once

#include <atomic>
#include <chrono>
#include <thread>

#include "core/base/mutex.hpp"

namespace processhub {

inline void spin_once() {
#if defined(__x86_64__)
  __builtin_ia32_pause();
#elif defined(__aarch64__)
  asm volatile("isb");
#endif
}

template <class Condition>
void spin_until(Condition holds, std::chrono::microseconds limit) {
  constexpr int kBetweenLooks = 8;  // each look takes a cache line from the thread that is waited for
  const auto end = std::chrono::steady_clock::now() + limit;
  while (!holds() && std::chrono::steady_clock::now() < end)
    for (int spins = 0; spins < kBetweenLooks; ++spins) spin_once();
}

inline void spin_for(std::chrono::microseconds time) {
  spin_until([] { return false; }, time);
}

// For what each message passes, mostly held for a few instructions. A std::mutex costs system calls
// whenever a sender and a turn meet in it.

class PH_CAPABILITY SpinLock {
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
