#include "transport/gateway/concerns.hpp"

#include <doctest/doctest.h>

namespace processhub::gateway::concerns_test {

TEST_CASE("gateway: a concern is counted by its check, and expires after its last occurrence") {
  using namespace std::chrono_literals;
  Concerns concerns(runtime::Logger("hub", "a", "error"));
  concerns.raise({.check = "one", .text = "first"}, Time(1min));
  concerns.raise({.check = "other"}, Time(1min));
  concerns.raise({.check = "one", .text = "second"}, Time(5min));
  CHECK(concerns.list(Time(10min)).size() == 2);
  CHECK(concerns.list(Time(14min)).at(0).text == "second (2 such requests)");
  CHECK(concerns.list(Time(15min)).empty());
  concerns.raise({.check = "one", .text = "third"}, Time(20min));
  CHECK(concerns.list(Time(20min)).at(0).text == "third");
}

}  // namespace processhub::gateway::concerns_test
