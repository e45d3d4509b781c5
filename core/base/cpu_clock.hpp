// The clock that counts a thread's CPU time.
#pragma once

#include <pthread.h>

#include <ctime>

namespace processhub {

/// Of the calling thread. Other threads can read it, too.
inline clockid_t own_cpu_clock() {
  clockid_t clock = CLOCK_THREAD_CPUTIME_ID;
  ::pthread_getcpuclockid(::pthread_self(), &clock);
  return clock;
}

}  // namespace processhub
