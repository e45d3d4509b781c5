// The wait of a Future, on a futex. std::atomic::wait has no timeout.
#include "processhub/future.hpp"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <climits>
#include <ctime>

namespace processhub::detail {

void sleep_while(const std::atomic<std::uint32_t>& word, std::uint32_t value,
                 std::chrono::steady_clock::time_point deadline) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(deadline);
  const timespec until{seconds.time_since_epoch().count(),
                       std::chrono::nanoseconds(deadline - seconds).count()};
  const bool is_endless = deadline == std::chrono::steady_clock::time_point::max();
  ::syscall(SYS_futex, &word, FUTEX_WAIT_BITSET_PRIVATE, value, is_endless ? nullptr : &until, nullptr,
            FUTEX_BITSET_MATCH_ANY);
}

void wake_sleepers(const std::atomic<std::uint32_t>& word) {
  ::syscall(SYS_futex, &word, FUTEX_WAKE_PRIVATE, INT_MAX);
}

}  // namespace processhub::detail
