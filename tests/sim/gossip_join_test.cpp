// A node joins a cluster that gossips, and that does not hold still for it.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "transport/sim/engine/sim_cluster.hpp"

namespace gossip_join_test {

namespace {

namespace ph = processhub;
using namespace std::chrono_literals;

constexpr std::size_t kNodes = 8;

ph::sim::ClusterOptions gossiping(std::uint64_t seed) {
  ph::sim::ClusterOptions options;
  options.seed = seed;
  options.lean = true;
  options.config.synchronization.name = "gossip";
  options.faults.turn_delay_max = 500us;
  return options;
}

/// The first milliseconds of a join, in each of which so many children start.
class Join {
 public:
  Join(std::uint64_t seed, std::size_t starts_a_ms, double weight_of_sender = 1) : cluster_(gossiping(seed)) {
    cluster_.add_node("seed", {}, {}, [=](ph::HubConfig& config) { config.weight = weight_of_sender; });
    for (std::size_t i = 1; i < kNodes; ++i) cluster_.add_node("node-" + std::to_string(i), {"seed"});
    cluster_.run_for(1s);
    start(6'000);
    cluster_.run_for(1s);
    bytes_before_ = cluster_.network().counters().bytes;
    cluster_.add_node("new", {"seed"});
    for (int ms = 0; ms < 7; ++ms) {
      if (starts_a_ms > 0) start(starts_a_ms);
      cluster_.run_for(1ms);
    }
    REQUIRE(cluster_.node("new").look().children_total > 0);
    REQUIRE_FALSE(newcomer_knows_all());
  }

  ph::sim::SimCluster& cluster() { return cluster_; }
  /// Over sessions, since the newcomer came.
  double bytes() const { return static_cast<double>(cluster_.network().counters().bytes - bytes_before_); }
  bool newcomer_knows_all() { return cluster_.node("new").look().children_total == children_; }
  void require_done_in(ph::Duration time) {
    cluster_.run_for(time);
    const auto& newcomer = cluster_.node("new").look();
    REQUIRE(newcomer.joined);
    REQUIRE(newcomer.children_total == children_);
    REQUIRE(newcomer.children_local > 0);
    REQUIRE(newcomer.digest == cluster_.node("node-1").look().digest);
  }

 private:
  void start(std::size_t count) {
    std::vector<ph::ChildSpec> specs(count, {.type = "counter"});
    for (auto& spec : specs) spec.id = "child-" + std::to_string(children_++);
    cluster_.start("node-1", specs);
  }

  ph::sim::SimCluster cluster_;
  std::size_t children_ = 0;
  std::uint64_t bytes_before_ = 0;
};

}  // namespace

TEST_CASE("gossip: a newcomer is sent the registry once, also while children start") {
  for (std::uint64_t seed = 1; seed <= 2; ++seed) {
    Join calm(seed, 0);
    calm.require_done_in(1s);
    Join busy(seed, kNodes);
    busy.require_done_in(1s);
    CHECK(busy.bytes() < 1.25 * calm.bytes());
  }
}

TEST_CASE("gossip: a newcomer asks the others when the node that sends it the registry is lost") {
  Join join(1, kNodes);
  SUBCASE("killed") {
    join.cluster().crash("seed");
    join.cluster().run_for(300ms);
    CHECK(join.newcomer_knows_all());
    join.require_done_in(ph::HubConfig{}.join_timeout);  // its only seed is waited for
  }
  SUBCASE("frozen") {
    join.cluster().pause("seed");
    join.require_done_in(6s);
  }
}

// The loss of a node that ran children makes the newcomer ask all others anyway.
TEST_CASE("gossip: a newcomer asks the others at once, also if the lost sender ran no child") {
  Join join(1, kNodes, 0);
  join.cluster().crash("seed");
  join.cluster().run_for(100ms);
  CHECK(join.newcomer_knows_all());
}

}  // namespace gossip_join_test
