// How long a message waits at a worker, told from looks at its mailbox.
#include "core/runtime/executors/backlog.hpp"

#include <doctest/doctest.h>

namespace backlog_test {

using namespace processhub;
using runtime::Backlog;

namespace {

constexpr Duration kSecond = std::chrono::seconds(1);

/// A worker that takes `each` for a message, and gets `in` of them a second behind those that wait at first.
Duration longest(double per_second, double in, double first, int seconds) {
  Backlog backlog;
  Duration longest{};
  double handled = 0;
  double waiting = first;
  for (int s = 0; s < seconds; ++s) {
    longest = std::max(longest, backlog.note(1, static_cast<std::uint32_t>(handled + 0.001),
                                             static_cast<std::uint64_t>(waiting + 0.001), s * kSecond));
    const auto done = std::min(per_second, waiting + in);
    handled += done;
    waiting += in - done;
  }
  return longest;
}

}  // namespace

TEST_CASE("backlog: what counts is the time that the messages take, not their number") {
  CHECK(longest(100'000, 0, 90'000, 10) == Duration{});        // a burst
  CHECK(longest(100'000, 100'000, 50'000, 60) == Duration{});  // always full, and half a second behind
  const auto long_one = longest(100, 100, 14'700, 60);
  CHECK(long_one >= std::chrono::seconds(140));
  CHECK(long_one <= std::chrono::seconds(147));
  CHECK(longest(100, 90, 14'700, 600) <= std::chrono::seconds(147));  // it catches up
  const auto slow = longest(0.125, 0.125, 4, 60);
  CHECK(slow >= std::chrono::seconds(25));
  CHECK(slow <= std::chrono::seconds(32));
  CHECK(longest(0, 0, 1, 31) == std::chrono::seconds(30));  // it never comes out of its handler
}

TEST_CASE("backlog: a message now and then is none, however seldom one looks") {
  Backlog backlog;
  for (const auto every : {kSecond, 60 * kSecond})
    for (std::uint32_t i = 0; i < 100; ++i) CHECK(backlog.note(1, i, 1, i * every) == Duration{});
  CHECK(backlog.note(2, 0, 5, {}) == Duration{});
  CHECK(backlog.note(2, 0, 5, kSecond) == kSecond);
  CHECK(backlog.note(2, 5, 0, 2 * kSecond) == Duration{});
  CHECK(backlog.note(2, 5, 5, 9 * kSecond) == Duration{});  // others
  backlog.forget_before(10 * kSecond);
  CHECK(backlog.note(2, 5, 5, 11 * kSecond) == Duration{});  // another worker of this number
}

}  // namespace backlog_test
