// The views of topics, and of who talks to whom.
#include <doctest/doctest.h>

#include <sstream>

#include "tests/unit/monitor/look_fixture.hpp"
#include "tools/zmq-monitor/bus/flows_view.hpp"
#include "tools/zmq-monitor/bus/topics_view.hpp"

namespace bus_views_test {

using namespace look_fixture;

namespace {

ClusterLook look_with(const Json& of_a, const Json& of_b) {
  auto look = two();
  look.nodes[0].answers = std::vector<Json>(1, of_a);
  look.nodes[1].answers = std::vector<Json>(1, of_b);
  return look;
}

}  // namespace

TEST_CASE("topics view: a pattern adds up over the nodes, and one that loses comes first") {
  const auto patterns = [](int delivered, int missed) {
    return Json{{"patterns",
                 {{{"pattern", "busy"}, {"workers", 2}, {"delivered", delivered}},
                  {{"pattern", "slow"}, {"clients", 1}, {"missed", missed}}}}};
  };
  const auto rows = topics_view(look_with(patterns(0, 5), patterns(10, 0)),
                                look_with(patterns(100, 9), patterns(30, 0)), 2, 0);
  REQUIRE(rows.size() == 2);
  CHECK(rows[0]["pattern"] == "slow");
  CHECK(rows[0]["missed_per_s"] == 2);
  CHECK(rows[1]["workers"] == 4);
  CHECK(rows[1]["delivered_per_s"] == 60);
  CHECK(topics_view({}, look_with(nullptr, patterns(30, 0)), 1, 0)[0]["delivered_per_s"] == 0);
}

TEST_CASE("flows view: what no worker has sent comes from outside, and many topics share their prefix") {
  const auto flow = [](const char* way, const char* type, const std::string& other, int count) {
    return Json{{"way", way}, {"type", type}, {"other", other}, {"count", count}};
  };
  Json of_a{{"flows", {flow("handled", "shop", "", 50), flow("to_type", "shop", "cart", 100)}}};
  for (int user = 0; user < 6; ++user)
    of_a["flows"].push_back(flow("to_topic", "shop", "sales." + std::to_string(user), 1));
  const Json of_b{{"flows", Json::array({flow("handled", "cart", "", 103)})}};
  const Json none{{"flows", Json::array()}};
  std::ostringstream text;
  print_flows(text, flows_view(look_with(none, none), look_with(of_a, of_b), 1, 0));
  CHECK(text.str() ==
        "FROM                 TO             MESSAGES/s\n"
        "shop                 cart           100\n"
        "(programs, clients)  shop           50\n"
        "shop                 topic sales.>  6\n");
}

}  // namespace bus_views_test
