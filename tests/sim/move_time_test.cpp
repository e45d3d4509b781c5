// Where nothing is lost, a join and a drain take some round trips, and wait for no timer.
#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"

namespace move_time_test {
namespace {

namespace ph = processhub;
using namespace std::chrono_literals;

constexpr std::size_t kChildren = 3'000;  // what one node gives another fills more than one request
constexpr auto kSoon = 95ms;              // what waits is judged again after 100 ms

struct Idle final : ph::Worker {};

void join_and_drain(const char* synchronization, const char* migration, std::uint64_t seed) {
  INFO(std::string(synchronization), ", ", std::string(migration), ", seed ", seed);
  // By the delays, nodes agree on a view at different times.
  ph::testing::ClusterOptions options{.seed = seed, .faults = "delay_max=3ms", .trace_lines = 0};
  options.types.add<Idle>("idle");
  options.config.synchronization.name = synchronization;
  options.config.migration.name = migration;
  ph::testing::Cluster cluster(options);
  cluster.add_nodes({"a", "b"});
  REQUIRE(cluster.settle());
  std::vector<ph::ChildSpec> specs(kChildren);
  for (std::size_t i = 0; i < kChildren; ++i) specs[i] = {.id = "i" + std::to_string(i), .type = "idle"};
  REQUIRE(cluster.start("a", specs));

  cluster.add_node("c");
  cluster.run_for(kSoon);
  const auto soon = cluster.children_on("c").size();
  REQUIRE(cluster.settle());
  CHECK(soon == cluster.children_on("c").size());

  cluster.begin_leave("a");
  cluster.run_for(kSoon);
  CHECK(cluster.children_on("b").size() + cluster.children_on("c").size() == kChildren);
  REQUIRE(cluster.settle());
}

TEST_CASE("moves: all that were asked for before their source knew the view go when it does") {
  for (std::uint64_t seed = 1; seed <= 9; ++seed) join_and_drain("pubsub", "hot_swap", seed);
}

TEST_CASE("moves: children start at once though their source leaves while they are reserved") {
  for (std::uint64_t seed = 1; seed <= 7; ++seed) join_and_drain("gossip", "cold_swap", seed);
}

}  // namespace
}  // namespace move_time_test
