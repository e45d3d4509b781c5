// The scheduling priority of the calling thread, cheap enough to be read for each message.
#pragma once

#include <cstdint>

namespace processhub::runtime {

/// The nice value, or 20 for SCHED_IDLE.
int read_thread_niceness();

/// A change shows within 1,024 calls on this thread.
inline int thread_niceness() {
  constexpr std::uint32_t kReadEvery = 1'024;
  static constinit thread_local std::uint32_t calls = 0;
  static constinit thread_local int niceness = 0;
  if (calls++ % kReadEvery == 0) [[unlikely]]
    niceness = read_thread_niceness();
  return niceness;
}

}  // namespace processhub::runtime
