// How soon all nodes know what no publication told them, and none tells them later; and what that costs.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"
#include "tests/support/sanitized.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace gossip_rounds_test {

namespace {

namespace ph = processhub;
using namespace std::chrono_literals;

class Told : public ph::Worker {};

double seconds_until_all_know(std::size_t nodes) {
  ph::testing::ClusterOptions options;
  options.types.add<Told>("told");
  options.config.synchronization.name = "gossip";
  options.trace_lines = 0;
  ph::testing::Cluster cluster(options);
  std::vector<std::string> names;
  for (std::size_t i = 0; i < nodes; ++i) names.push_back("node-" + std::to_string(i));
  cluster.add_nodes(names);
  REQUIRE(cluster.settle());
  REQUIRE(cluster.start("node-0", {{.id = "x", .type = "told"}}));
  REQUIRE(cluster.settle());

  cluster.faults("pub_loss=1");
  const auto begin = cluster.now();
  REQUIRE(cluster.update_metadata("node-0", "x", {{"told", "yes"}}));
  const auto knows = [&](const std::string& name) {
    return cluster.lookup(name, "x").value().spec.metadata.contains("told");
  };
  while (!std::all_of(names.begin(), names.end(), knows) && cluster.now() < begin + 30s)
    cluster.run_for(50ms);
  return std::chrono::duration<double>(cluster.now() - begin).count();
}

/// What a node of a quiet cluster sends in a second.
struct Load {
  double messages = 0;
  double bytes = 0;
};

Load load_of_a_node(std::size_t nodes) {
  ph::sim::ClusterOptions options;
  options.lean = true;
  options.config.synchronization.name = "gossip";
  ph::sim::SimCluster cluster(options);
  std::vector<std::string> names;
  for (std::size_t i = 0; i < nodes; ++i) names.push_back("node-" + std::to_string(100 + i));
  for (const auto& name : names) cluster.add_node(name, {names[0], names[1]});
  cluster.run_for(20s);
  for (const auto& name : names) {
    const auto& seen = cluster.node(name).look();
    REQUIRE(seen.joined);
    REQUIRE(seen.nodes.size() == nodes);
    REQUIRE(seen.digest == cluster.node(names[0]).look().digest);
  }
  constexpr double kSeconds = 10;
  const auto before = cluster.network().counters();
  cluster.run_for(10s);
  const auto& now = cluster.network().counters();
  const double per = kSeconds * static_cast<double>(nodes);
  return {
      static_cast<double>(now.frames + now.publications - before.frames - before.publications) / per,
      static_cast<double>(now.bytes + now.publication_bytes - before.bytes - before.publication_bytes) / per};
}

}  // namespace

TEST_CASE("gossip: a quiet node sends no more among 128 nodes than among 16") {
  const auto few = load_of_a_node(16);
  const auto many = load_of_a_node(128);
  MESSAGE("messages a node and second: ", few.messages, " of 16, ", many.messages,
          " of 128; bytes: ", few.bytes, ", ", many.bytes);
  CHECK(few.messages > 0);
  CHECK(many.messages < 1.1 * few.messages);
  CHECK(many.bytes < 1.1 * few.bytes);
}

TEST_CASE("gossip alone brings a change to all nodes within sync_interval") {
  const auto interval = std::chrono::duration<double>(ph::HubConfig{}.sync_interval).count();
  for (const std::size_t nodes : {4, 16, 64, 128}) {
    if (nodes == 128 && processhub::kSanitized) break;  // it would take a minute
    const auto seconds = seconds_until_all_know(nodes);
    MESSAGE(nodes, " nodes: ", seconds, " s");
    CHECK(seconds <= interval);
  }
}

}  // namespace gossip_rounds_test
