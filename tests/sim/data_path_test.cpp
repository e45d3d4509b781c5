// Which messages take the data path, and that they keep their order with those that do not.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "transport/sim/engine/sim_cluster.hpp"

namespace data_path_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;
namespace effect = processhub::protocol::effect;

namespace {

struct Paths final : ClusterObserver {
  void on_effect(const SimNode& /*node*/, const protocol::Effect& e) override {
    batches += holds_alternative<effect::PostMessages>(e) ? 1 : 0;
    single_answers += holds_alternative<effect::CompleteCall>(e) ? 1 : 0;
    if (const auto* completed = get_if<effect::CompleteCalls>(&e)) batched_answers += completed->size();
  }
  std::size_t batches = 0;
  std::size_t single_answers = 0;
  std::size_t batched_answers = 0;
};

/// The child "x" runs on b.
struct World {
  explicit World(std::uint64_t seed = 1) : cluster({seed, {}, {}, {}, 1h}) {
    cluster.add_node("a", {"b"}, {}, [](HubConfig& config) { config.weight = 0; });
    cluster.add_node("b", {"a"});
    cluster.add_client("client", {"a"});
    cluster.run_for(3s);
    cluster.start("a", {{.id = "x", .type = "counter"}}, {});
    cluster.run_for(1s);
  }
  /// Every `unusual`th one is a call that may be retried, and so takes the control path.
  void send(const std::string& from, int count, int unusual = 0) {
    for (int i = 1; i <= count; ++i) {
      const auto body = "1 #" + std::to_string(++sent);
      const bool retry = unusual != 0 && i % unusual == 0;
      if (retry || i % 2 == 0)
        calls.push_back(&cluster.call(from, "x", "add", body, 5s, retry));
      else
        cluster.cast(from, "x", "add", body);
    }
  }
  void check_all_in_order() {
    cluster.run_for(6s);
    CHECK(std::ranges::all_of(calls, &Operation::ok));
    const auto& handled = cluster.workers().handled;
    CHECK(handled.size() == sent);
    CHECK(std::ranges::is_sorted(handled, {}, [](const auto& one) { return one.number; }));
  }

  Paths paths{};
  SimCluster cluster;
  std::uint64_t sent = 0;
  std::vector<const Operation*> calls{};
};

}  // namespace

TEST_CASE("data path: a burst of calls and casts reaches its mailbox in a few batches") {
  for (const std::string from : {"a", "client"}) {
    CAPTURE(from);
    World world;
    world.send(from, 2);  // a client learns the way
    world.cluster.run_for(1s);
    world.cluster.observe(world.paths);
    world.send(from, 1'000);
    world.check_all_in_order();
    CHECK(world.paths.batches >= 1);
    CHECK(world.paths.batches <= 10);
    CHECK(world.paths.single_answers == 0);
    CHECK(world.paths.batched_answers == (from == "a" ? 500 : 0));
  }
}

TEST_CASE("data path: messages keep their order with those on the control path while their child moves") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    World world(seed);
    const std::string from = seed % 2 == 0 ? "a" : "client";
    world.cluster.add_node("c", {"a"});
    world.cluster.run_for(3s);
    for (int round = 0; round < 200; ++round) {
      if (round == 50) world.cluster.leave(world.cluster.workers().activations.back().node.name());
      world.send(from, 10, 7);
      world.cluster.run_for(200us);
    }
    world.check_all_in_order();
    CHECK(world.cluster.workers().activations.size() >= 2);
  }
}

}  // namespace data_path_test
