#include "core/protocol/topics/catch_up.hpp"

#include <doctest/doctest.h>

#include <limits>
#include <memory>
#include <string>
#include <vector>

namespace processhub::protocol::catch_up_test {
namespace {

constexpr Time kGreeted{100};

/// Of p/1: x1 y2 x3 y4 x5 y6, which came at 10, 20 … 60 µs.
std::string owed(CatchUp& client, std::size_t budget = 100, std::uint64_t first = 1,
                 Time complete_since = {}) {
  TopicLog log;
  for (std::uint64_t order = first; order <= 6; ++order) {
    auto item = std::make_shared<NumberedTopic>();
    item->topic.push_back(order % 2 == 1 ? 'x' : 'y');
    item->publisher = NodeId::of("p", 1);
    item->order = order;
    item->came = Time(10 * order);
    log.add(item);
  }
  std::string sent;
  client.read({NodeId::of("p", 1), log, 6, Time(60), complete_since}, budget,
              [&]<class Owed>(const Owed& one) {
                if constexpr (std::is_same_v<Owed, TopicGap>)
                  sent += "(" + std::to_string(one.after) + "," + std::to_string(one.upto) + "]";
                else
                  sent += one->topic + std::to_string(one->order);
              });
  return sent;
}

}  // namespace

TEST_CASE("catch-up: owed is what came while it was wanted, behind what the client had") {
  using Age = std::numeric_limits<std::int64_t>;
  struct Row {
    SubscribeArgs args;
    std::string owed;
  };
  const std::vector<Row> rows{
      {{.patterns = {"x"}, .ages = {70}}, "x3x5"},
      {{.patterns = {"x"}, .ages = {69}}, "x5"},
      {{.patterns = {"*", "x"}, .ages = {50, 100}}, "x1x3x5y6"},
      {{.patterns = {"x"}, .ages = {100}, .had = {{"p", 1, 3}}}, "x5"},
      {{.patterns = {"x"}, .ages = {100}, .had = {{"p", 2, 3}}}, "x1x3x5"},
      {{.patterns = {"x", "y"}, .ages = {Age::max(), Age::min()}}, "x1x3x5"},
  };
  for (const auto& row : rows) {
    CatchUp client(row.args, kGreeted);
    CHECK(owed(client) == row.owed);
  }
}

TEST_CASE("catch-up: what the log lacks is a gap, unless it came before the client wanted anything") {
  CatchUp behind({.patterns = {"x"}, .ages = {100}, .had = {{"p", 1, 1}}}, kGreeted);
  CHECK(owed(behind, 100, 4, Time(30)) == "(1,3]x5");
  CatchUp without_any({.patterns = {"x"}, .ages = {100}}, kGreeted);
  CHECK(owed(without_any, 100, 7, Time(60)) == "(0,6]");
  CatchUp late({.patterns = {"x"}, .ages = {65}}, kGreeted);
  CHECK(owed(late, 100, 4, Time(30)) == "x5");
}

TEST_CASE("catch-up: patterns may change between two slices") {
  CatchUp client({.patterns = {"x"}, .ages = {100}}, kGreeted);
  CHECK(owed(client, 2) == "x1");
  client.want({"x", "y"}, Time(55));
  CHECK(owed(client, 2) == "x3");
  client.want({"y"}, Time(70));
  CHECK(owed(client) == "y6");
}

}  // namespace processhub::protocol::catch_up_test
