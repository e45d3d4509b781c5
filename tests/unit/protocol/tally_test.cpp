#include "core/protocol/tally.hpp"

#include <doctest/doctest.h>

#include "core/base/containers.hpp"

namespace processhub::protocol::tally_test {
namespace {

using std::chrono::milliseconds;

TEST_CASE("what happens to many children is told in one line, after a short while") {
  Tally tally;
  CHECK(tally.next_deadline() == kNever);
  for (int i = 1; i <= 7; ++i)
    tally.note(Time(milliseconds(i)), LogPart::moves, LogLevel::info, "taken over from b/1",
               "x" + std::to_string(i));
  tally.note(Time(milliseconds(9)), LogPart::children, LogLevel::warn, "crashed", "y");
  CHECK(tally.take_due(Time(milliseconds(10))).empty());
  const auto lines = tally.take_due(tally.next_deadline());
  REQUIRE(lines.size() == 2);
  CHECK(lines[0].level == LogLevel::info);
  CHECK(lines[0].text == "taken over from b/1: 7 children (x1 x2 x3 x4 x5 …)");
  CHECK(lines[0].ids.size() == 7);
  CHECK(lines[0].ago == milliseconds(300));
  CHECK(lines[1].level == LogLevel::warn);
  CHECK(lines[1].part == LogPart::children);
  CHECK(lines[1].text == "crashed: 1 child (y)");
  CHECK(lines[1].ago == milliseconds(292));
  CHECK(tally.next_deadline() == kNever);
}

TEST_CASE("of very many children some are named, and the others known by their hashes") {
  Tally tally;
  for (int i = 0; i < 205; ++i)
    tally.note(Time(milliseconds(1)), LogPart::children, LogLevel::info, "started", "x" + std::to_string(i));
  const auto lines = tally.take_due(tally.next_deadline());
  REQUIRE(lines.size() == 1);
  CHECK(lines[0].ids.size() == 200);
  REQUIRE(lines[0].others.size() == 5);
  CHECK(lines[0].others.front() == local_hash(std::string_view("x200")));
}

TEST_CASE("a child to which the same happened several times is one child") {
  Tally tally;
  for (int i = 0; i < 3; ++i) tally.note(Time(0), LogPart::children, LogLevel::warn, "crashed", "x");
  CHECK(tally.take_all(Time(0)).at(0).text == "crashed: 1 child (x), 3 times");
}

TEST_CASE("a line may be taken before it is due, but a flood is gathered") {
  Tally tally;
  const auto comes_early = [&](milliseconds now) {
    tally.note(now, LogPart::clients, LogLevel::info, "stop", "x");
    return tally.take_early(now, "stop").has_value();
  };
  for (int i = 0; i < 30; ++i) CHECK(comes_early(milliseconds(i)) == (i < 10));
  CHECK(tally.take_due(milliseconds(300)).at(0).text == "stop: 1 child (x), 20 times");
  CHECK(comes_early(milliseconds(301)));
  CHECK(tally.take_all(milliseconds(302)).empty());
}

}  // namespace
}  // namespace processhub::protocol::tally_test
