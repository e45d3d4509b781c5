// The process-wide flag that a fatal signal or an exit() in a worker has occurred. Memory may be corrupt from
// then on, so every thread that runs workers, saves or sends checks the flag first. Any thread;
// async-signal-safe.
#pragma once

#include <unistd.h>

#include <atomic>

namespace processhub {

inline constinit std::atomic<bool> process_is_dying{false};

[[noreturn]] inline void wait_for_process_end() {
  for (;;) ::pause();
}

/// Call it without a lock that another process could need.
inline void halt_if_dying() {
  if (process_is_dying.load(std::memory_order_relaxed)) [[unlikely]]
    wait_for_process_end();
}

}  // namespace processhub
