// load_balancer with replication: the nodes that have most room for instances are not the only active ones.
#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"

namespace active_by_load_test {

namespace {

namespace ph = processhub;

constexpr std::size_t kChildren = 400;

class Idle : public ph::Worker {};

/// Of children on four nodes that are equally idle, by node.
std::map<std::string, std::size_t> active_ones(const std::string& factor) {
  ph::testing::ClusterOptions options;
  options.types.add<Idle>("idle");
  options.config.distribution.name = "load_balancer";
  options.config.redundancy = {"replication", {{"factor", factor}, {"model", "active_passive"}}};
  options.trace_lines = 0;
  ph::testing::Cluster cluster(options);
  cluster.add_nodes({"a", "b", "c", "d"});
  REQUIRE(cluster.settle());
  std::vector<ph::ChildSpec> specs(kChildren);
  for (std::size_t i = 0; i < kChildren; ++i) {
    specs[i].id = "x" + std::to_string(i);
    specs[i].type = "idle";
  }
  REQUIRE(cluster.start("a", specs));
  REQUIRE(cluster.settle());
  std::map<std::string, std::size_t> out;
  for (const auto& child : cluster.list("b"))
    for (const auto& instance : child.instances)
      if (instance.role == ph::Role::active) ++out[std::string(instance.ref.node.name())];
  return out;
}

}  // namespace

TEST_CASE("load_balancer: the active instances are spread evenly over equal nodes") {
  for (const std::string factor : {"2", "3", "cluster_size"}) {
    CAPTURE(factor);
    const auto active = active_ones(factor);
    CHECK(active.size() == 4);
    std::size_t all = 0;
    for (const auto& node : active) {
      CAPTURE(node.first);
      const auto count = node.second;
      all += count;
      CHECK(count > 0.7 * kChildren / 4);
      CHECK(count < 1.3 * kChildren / 4);
    }
    CHECK(all == kChildren);
  }
}

}  // namespace active_by_load_test
