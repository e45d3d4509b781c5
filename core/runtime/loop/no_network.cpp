#include "core/runtime/loop/no_network.hpp"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>

namespace processhub::runtime {

bool NoNetwork::poll(std::chrono::microseconds timeout, TransportEvents&, int) {
  const auto bounded =
      std::clamp<std::chrono::microseconds>(timeout, std::chrono::microseconds(0), std::chrono::hours(1));
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(bounded);
  const timespec wait{seconds.count(), std::chrono::nanoseconds(bounded - seconds).count()};
  pollfd woken{bell_.fd(), POLLIN, 0};
  if (::ppoll(&woken, 1, &wait, nullptr) > 0) {
    std::uint64_t count = 0;
    [[maybe_unused]] const auto got = ::read(bell_.fd(), &count, sizeof count);
  }
  return false;
}

}  // namespace processhub::runtime
