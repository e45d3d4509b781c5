// Waits of microseconds, in which a thread keeps its core. One that yields to a busy thread is away for a
// time slice, and nobody can wake it.
#pragma once

#include <chrono>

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

}  // namespace processhub
