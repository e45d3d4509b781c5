// The recent failures that a node reports to `doctor`.
#include "core/worker/figures/failure_window.hpp"

#include <doctest/doctest.h>

namespace processhub::runtime::failure_window_test {

using namespace std::chrono_literals;

TEST_CASE("failure window: a new outage is not diluted by earlier successes, and ends after a minute") {
  FailureWindow window;
  Time now = Time() + 1h;
  std::uint64_t attempts = 0;
  const auto fail = [&](const std::string& cause) {
    ++attempts;
    window.note(now, cause, true, [&] { return attempts; });
  };
  CHECK_FALSE(window.read(now, 1'000));
  fail("rare");
  attempts += 10'000;
  CHECK(window.read(now, attempts).value_or(RecentFailures()).attempts == 10'001);
  now += 20s;
  for (int i = 0; i < 50; ++i) {
    fail("timeout");
    fail("cause " + std::to_string(i));
  }
  const auto recent = window.read(now + 3s, attempts).value_or(RecentFailures());
  CHECK((recent.failures == 100 && recent.attempts == 100 && recent.ago == 3s));
  CHECK(recent.commonest == "timeout");
  CHECK_FALSE(window.read(now + 61s, attempts));
}

}  // namespace processhub::runtime::failure_window_test
