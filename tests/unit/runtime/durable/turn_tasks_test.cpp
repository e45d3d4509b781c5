// When a task waits for a turn, and when it is done in place of one.
#include "core/worker/durable/turn_tasks.hpp"

#include <doctest/doctest.h>

#include <string>

namespace processhub::runtime::turn_tasks_test {

TEST_CASE("turn tasks: only in a rest is a task done without a turn, and it passes no other") {
  std::string log;
  TurnTasks tasks([&] { log += "wake "; });
  const auto save = [&] { tasks.run_or_post([&] { log += "saved "; }); };
  SUBCASE("it rests") {
    REQUIRE(tasks.rest());
    save();
    CHECK(log == "saved ");
    CHECK_FALSE(tasks.any());
  }
  SUBCASE("a turn has begun since") {
    REQUIRE(tasks.rest());
    tasks.resume();
    save();
    CHECK_FALSE(tasks.rest());
    tasks.run();
    CHECK(log == "wake saved ");
  }
  SUBCASE("another task came first") {
    REQUIRE(tasks.rest());
    tasks.post([&] { log += "first "; });
    save();
    tasks.run();
    CHECK(log == "wake wake first saved ");
  }
}

}  // namespace processhub::runtime::turn_tasks_test
