// Six real nodes with 1,000 children that are started and stopped on all of them, known by publications or by
// gossip, placed by name or by load; and one node that misses all news.
#include <doctest/doctest.h>

#include <algorithm>

#include "tests/live/support/fault_checks.hpp"
#include "tests/live/support/process_cluster.hpp"
#include "tests/live/support/relay_lab.hpp"

namespace cluster_sync_test {

using live::eventually;
using live::Names;
using live::ProcessCluster;

namespace {

constexpr std::size_t kChildren = 1000;
const Names kSix = {"a", "b", "c", "d", "e", "f"};

/// Children are started on every node, which all get more than `share` of them, and stopped on others.
void start_and_stop_everywhere(const Names& strategy, std::size_t share) {
  ProcessCluster cluster;
  cluster.set_flags(strategy, {});
  cluster.start(kSix);
  std::size_t started = 0;
  for (const auto& node : kSix) {
    const auto count = node == "f" ? kChildren - started : kChildren / kSix.size();
    live::start_counters(cluster, node, "x-" + node, count);
    started += count;
  }
  live::require_quiet(cluster, kChildren);
  for (const auto& node : kSix) CHECK_MESSAGE(cluster.placement("c").at(node) > share, node);

  // Each node stops what another one started.
  for (std::size_t n = 0; n < kSix.size(); ++n) {
    const auto prefix = "x-" + kSix[(n + 1) % kSix.size()];
    REQUIRE(cluster.ask(kSix[n], {"stop", "--prefix", prefix, "--yes"}).exit == live::done);
  }
  live::require_quiet(cluster, 0);
}

}  // namespace

TEST_CASE("six nodes with pubsub: 1,000 children are started and stopped on every node") {
  start_and_stop_everywhere({"--synchronization", "pubsub"}, 100);
}

TEST_CASE("six nodes with gossip: 1,000 children are started and stopped on every node") {
  start_and_stop_everywhere({"--synchronization", "gossip"}, 100);
}

TEST_CASE("six nodes with load_balancer: 1,000 children are started and stopped on every node") {
  // One machine, which some of them measured in a busier moment: these get 0.3 times as many at least.
  start_and_stop_everywhere({"--distribution", "load_balancer", "--distribution.push_interval", "500ms"}, 50);
}

TEST_CASE(
    "a node that missed every publication about 1,000 children has the same registry an interval later") {
  live::RelayLab lab(live::RelayLab::Publications::apart);
  auto& cluster = lab.cluster();
  // Who hears no publication for suspect_after asks for them over its sessions, and would miss nothing.
  cluster.set_flags({"--distribution", "guided", "--suspect_after", "60s"}, {});
  cluster.start(kSix);
  // None of them is its own: who owns a child has to act before a request is answered.
  const auto start_on = [&](const std::string& node, const std::string& prefix) {
    const auto answer = cluster.ask(
        "a", {"start", prefix, "--count", std::to_string(kChildren), "--type", "counter", "--nodes", node});
    REQUIRE_MESSAGE(answer.exit == live::done, answer.err);
  };
  start_on("b", "old");
  live::require_quiet(cluster, kChildren);

  const Names others = {"a", "b", "c", "d", "e"};
  lab.deafen("f", others);
  REQUIRE(cluster.ask("a", {"stop", "--prefix", "old-1", "--yes"}).exit == live::done);
  start_on("c", "new");
  const auto left = cluster.query("a", {"list"}).size();
  CHECK(left == 2 * kChildren - 111);
  const auto known = cluster.query("f", {"list"});  // in one look: repair may come a moment later
  CHECK(known.size() == kChildren);                 // it missed everything
  CHECK(
      std::none_of(known.begin(), known.end(), [](const auto& child) { return child.at("id") == "new-0"; }));
  lab.let_hear("f", others);
  live::require_quiet(cluster, left);
}

}  // namespace cluster_sync_test
