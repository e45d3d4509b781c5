#include "core/runtime/loop/thread_priority.hpp"

#include <sched.h>
#include <sys/resource.h>

namespace processhub::runtime {

int read_thread_niceness() {
  constexpr int kIdle = 20;
  // On Linux, both calls concern the thread and not the process.
  return (::sched_getscheduler(0) & ~SCHED_RESET_ON_FORK) == SCHED_IDLE ? kIdle
                                                                        : ::getpriority(PRIO_PROCESS, 0);
}

}  // namespace processhub::runtime
