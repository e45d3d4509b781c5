// hubctl with more children than one request or answer has: the parts and pages add up to one answer.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tests/live/support/process_cluster.hpp"

namespace hubctl_many_test {

TEST_CASE("start, tag, dump and stop of tens of thousands come in parts, and are shown as one") {
  live::ProcessCluster cluster;
  cluster.start("a");
  const auto shown = [&](std::vector<std::string> words) {
    words.insert(words.begin(), {"--connect", cluster.endpoint("a")});
    return live::run_hubctl(std::move(words)).out;
  };
  REQUIRE(cluster.ask("a", {"start", "c-20000", "--type", "counter"}).exit == live::done);
  const auto started = cluster.ask(
      "a", {"--timeout", "60s", "start", "c", "--count", "20001", "--type", "counter", "--tag", "red"});
  CHECK(started.exit == 1);
  const auto told = started.json();
  CHECK(told.at("children").size() == 20'001);
  CHECK(told.at("status") == "partial");  // all of its second part has failed
  CHECK(told.at("code") == "already_started");
  CHECK(shown({"--timeout", "60s", "ensure", "c", "--count", "20500", "--type", "counter"}) ==
        "20500 of 20500 run on 1 node\n");

  CHECK(cluster.query("a", {"tag", "red"}).size() == 20'000);
  const auto dump = cluster.query("a", {"dump"}).get<std::string>();
  CHECK(std::count(dump.begin(), dump.end(), '\n') == 20'500);
  CHECK((shown({"dump"}) == dump + "\n"));

  // One goes with its parent before its own part comes, and one only has the prefix inside.
  REQUIRE(cluster.ask("a", {"start", "c-z", "--type", "counter", "--parent", "c-0"}).exit == live::done);
  REQUIRE(cluster.ask("a", {"start", "abc-1", "--type", "counter"}).exit == live::done);
  CHECK(shown({"--timeout", "60s", "stop", "--prefix", "c-", "--yes"}) == "stopped 20501 of 20501\n");
  CHECK(cluster.query("a", {"list"}).size() == 1);
}

TEST_CASE("a start whose answer is too long does not say that nothing was done") {
  live::ProcessCluster cluster;
  cluster.start("a", {"--max_message_size", "1MiB"});
  const auto started =
      cluster.ask("a", {"start", "c", "--count", "15000", "--type", "counter", "--rollback"});
  CHECK(started.err ==
        "hubctl: no_reply: it was carried out, but the answer is too long for max_message_size\n");
  CHECK(cluster.query("a", {"status"}).at("children_total") == 15'000);
}

TEST_CASE("apply counts all static children that have changed, though a node names only the first") {
  live::ProcessCluster cluster;
  const auto file = [&](const std::string& start) {
    return cluster.directory().write(
        start + ".ini",
        "[children.x]\ntype = counter\nquiet = true\ncount = 11000\nargs = {\"start\": " + start + "}\n");
  };
  const auto wait = [&] { return cluster.query("b", {"--timeout", "100s", "wait", "--stable"}); };
  cluster.start("b", {"--config", file("1")});
  CHECK_FALSE(wait().contains("note"));
  cluster.start("a", {"--config", file("5")});
  CHECK(wait().contains("note"));
  CHECK(cluster.query("b", {"--timeout", "100s", "apply", "--yes"}) ==
        live::Json{{"changed", 11'000}, {"removed", 0}});
  CHECK(cluster.query("b", {"call", "x-10999", "get"}).at("total") == 5);
  CHECK(cluster.query("b", {"status"}).at("children_total") == 11'000);
}

}  // namespace hubctl_many_test
