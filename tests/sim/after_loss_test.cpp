// How soon all registries are equal again when frames were lost while children came and went.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"
#include "tests/support/sanitized.hpp"

namespace after_loss_test {

namespace {

namespace ph = processhub;
using namespace std::chrono_literals;

class Told : public ph::Worker {};

std::vector<ph::ChildSpec> children(const std::string& prefix, std::size_t count) {
  std::vector<ph::ChildSpec> out(count);
  for (std::size_t i = 0; i < count; ++i) {
    out[i].id = prefix + "-" + std::to_string(i);
    out[i].type = "told";
  }
  return out;
}

struct Lossy {
  Lossy(const std::string& sync, std::size_t count, std::uint64_t seed) : cluster(options(sync, seed)) {
    for (std::size_t i = 0; i < count; ++i) nodes.push_back("node-" + std::to_string(i));
    cluster.add_nodes(nodes);
    REQUIRE(cluster.settle());
    REQUIRE(cluster.start(nodes[0], children("x", 60)));
    REQUIRE(cluster.settle());
  }
  static ph::testing::ClusterOptions options(const std::string& sync, std::uint64_t seed) {
    ph::testing::ClusterOptions out;
    out.seed = seed;
    out.types.add<Told>("told");
    out.config.synchronization.name = sync;
    out.trace_lines = 0;
    return out;
  }

  /// Three nodes start and stop children for 600 ms, less than it takes to suspect anybody.
  void change(const std::string& faults) {
    cluster.faults(faults);
    for (int round = 0; round < 12; ++round) {
      for (std::size_t i = 0; i < 3; ++i) {
        cluster.begin_start(nodes[i], children(nodes[i] + "-" + std::to_string(round), 5));
        cluster.begin_stop(nodes[i], {"x-" + std::to_string(round * 3 + static_cast<int>(i))});
      }
      cluster.run_for(50ms);
    }
  }

  /// What a node knows of all children.
  std::vector<std::pair<std::string, std::vector<ph::WorkerRef>>> known(const std::string& node) const {
    std::vector<std::pair<std::string, std::vector<ph::WorkerRef>>> out;
    for (const auto& child : cluster.list(node)) {
      auto& workers = out.emplace_back(child.spec.id, std::vector<ph::WorkerRef>{}).second;
      for (const auto& instance : child.instances) workers.push_back(instance.ref);
    }
    return out;
  }
  bool equal() const {
    const auto first = known(nodes[0]);
    return std::all_of(nodes.begin(), nodes.end(), [&](const auto& node) { return known(node) == first; });
  }

  std::vector<std::string> nodes{};
  ph::testing::Cluster cluster;
};

/// From the last loss, of some seeds the longest.
std::chrono::milliseconds until_equal(const std::string& sync, std::size_t nodes, const std::string& faults,
                                      std::uint64_t seeds) {
  ph::Duration longest{};
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    Lossy lossy(sync, nodes, seed);
    lossy.change(faults);
    CHECK_FALSE(lossy.equal());
    const auto begin = lossy.cluster.now();
    lossy.cluster.faults("loss=0 pub_loss=0");
    while (!lossy.equal() && lossy.cluster.now() < begin + 10s) lossy.cluster.run_for(25ms);
    longest = std::max(longest, lossy.cluster.now() - begin);
  }
  return std::chrono::duration_cast<std::chrono::milliseconds>(longest);
}

void check_within_interval(const std::string& sync, std::size_t nodes, std::uint64_t seeds) {
  for (const std::string faults : {"pub_loss=1", "loss=1 pub_loss=1", "loss=0.3 pub_loss=0.3"}) {
    CAPTURE(faults);
    const auto took = until_equal(sync, nodes, faults, seeds);
    MESSAGE(nodes, " nodes, ", sync, ", ", faults, ": ", took.count(), " ms");
    CHECK(took <= ph::HubConfig{}.sync_interval);
  }
}

const std::size_t kMany = processhub::kSanitized ? 25 : 100;

}  // namespace

TEST_CASE("after any loss registries are equal within sync_interval") {
  check_within_interval("pubsub", 6, 4);
  check_within_interval("gossip", 6, 4);
}

TEST_CASE("gossip: after any loss the registries of a hundred nodes are equal within sync_interval") {
  check_within_interval("gossip", kMany, 1);
}

}  // namespace after_loss_test
