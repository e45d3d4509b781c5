// Starts that fail, are stopped or have a rival. A failed start removes a durable child only if the child has
// saved nothing on any node.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/sim/ledger_cluster.hpp"

namespace durable_starts_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

namespace {

const auto& kNodes = LedgerCluster::kNodes;

class Starts : public LedgerCluster {
 public:
  using LedgerCluster::LedgerCluster;

  const Operation& start(const std::string& origin, const std::string& type = "ledger") {
    return cluster.start(origin, {{.id = "child", .type = type, .durable = true}}, {.timeout = 60s});
  }
  /// Runs until the child has a worker that is not up yet, and returns its node.
  std::string first_owner() {
    REQUIRE(cluster.run_until([&] { return !cluster.workers().activations.empty(); }, 1s));
    return std::string(cluster.workers().activations.front().node.name());
  }
  std::string outcome(const Operation& start) {
    REQUIRE(cluster.run_until([&] { return start.done(); }, 70s));
    const auto& error = start.started.children.at(0).error;
    return error ? std::string(to_string(error->code)) : "started";
  }
};

}  // namespace

TEST_CASE("durable starts: a failed start frees the id") {
  for (const auto& origin : kNodes) {
    CAPTURE(origin);
    Starts starts(1);
    CHECK(starts.outcome(starts.start(origin, "broken")) == "start_failed");
    CHECK(starts.outcome(starts.start(origin)) == "started");
    CHECK(starts.book(origin, "child") == "1");
    starts.comes_to_rest();
  }
}

TEST_CASE("durable starts: overlapping ensures that fail free the id") {
  for (const auto& second_origin : kNodes) {
    CAPTURE(second_origin);
    Starts starts(1);
    const auto ensure = [&](const std::string& origin) {
      return &starts.cluster.start(origin, {{.id = "child", .type = "broken", .durable = true}},
                                   {.ensure = true});
    };
    for (const auto* one : {ensure("a"), ensure("a"), ensure(second_origin)})
      CHECK(starts.outcome(*one) != "started");
    starts.comes_to_rest();
    CHECK(starts.outcome(starts.start("a")) == "started");
  }
}

TEST_CASE("durable starts: a start that another node stops ends with `stopped`, durable or not") {
  for (const bool durable : {false, true}) {
    CAPTURE(durable);
    Starts starts(1);
    auto& cluster = starts.cluster;
    cluster.faults().worker.start_max = 2s;
    const auto& start = cluster.start("a", {{.id = "child", .type = "ledger", .durable = durable}});
    REQUIRE(cluster.run_until([&] { return cluster.node("b").registry().contains("child"); }, 1s));
    cluster.erase("b", protocol::event::Select::ids, {"child"});
    CHECK(starts.outcome(start) == "stopped");
    starts.comes_to_rest();
  }
}

TEST_CASE("durable starts: a rival that only the store knows counts as started") {
  for (const bool ensure : {false, true}) {
    CAPTURE(ensure);
    Starts starts(1);
    auto& cluster = starts.cluster;
    cluster.split({"a"}, {"b", "c"});
    cluster.run_for(30s);
    REQUIRE(starts.outcome(starts.start("b")) == "started");
    REQUIRE(!cluster.node("a").registry().contains("child"));
    const auto& late = cluster.start("a", {{.id = "child", .type = "ledger", .durable = true}},
                                     {.timeout = 60s, .ensure = ensure});
    cluster.run_for(2s);
    cluster.heal_all();
    CHECK(starts.outcome(late) == (ensure ? "started" : "already_started"));
    starts.comes_to_rest();
  }
}

TEST_CASE("durable starts: a failed start spares a child that was taken over in a partition") {
  Starts probe(1);
  probe.start("a");
  const auto owner = probe.first_owner();
  auto others = kNodes;
  std::erase(others, owner);
  for (const auto& origin : {owner, others[0]}) {
    CAPTURE(origin);
    Starts starts(1);
    auto& cluster = starts.cluster;
    cluster.faults().worker.start_failure = 1;
    const auto& start = starts.start(origin);
    cluster.split({owner, others[0]}, {others[1]});
    REQUIRE(starts.first_owner() == owner);
    // The other side learns of the child from its row, and the origin's reaction does not reach the store.
    REQUIRE(cluster.run_until([&] { return !cluster.store()->referee.rows().empty(); }, 1s));
    cluster.store()->cut_off = {owner, others[0]};
    REQUIRE(cluster.run_until([&] { return !cluster.workers().activations.front().live(); }, 1s));
    cluster.faults().worker.start_failure = 0;
    REQUIRE(cluster.run_until([&] { return cluster.node(others[1]).registry().contains("child"); }, 10s));
    REQUIRE(starts.book(others[1], "child") == "1");
    cluster.store()->cut_off.clear();
    cluster.heal_all();
    CHECK(starts.outcome(start) == "started");
    starts.comes_to_rest();
    CHECK(starts.book(origin, "child") == "2");
  }
}

}  // namespace durable_starts_test
