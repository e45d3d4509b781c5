// A caller that makes one call at a time sends on a lent link. Its calls must be as reliable and as ordered
// as those that go through the loop.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "transport/sim/engine/sim_cluster.hpp"

namespace lent_link_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

namespace {

struct CallsThroughLoop final : ClusterObserver {
  void on_event(const SimNode& /*node*/, const protocol::Event& event) override {
    if (const auto* messages = get_if<protocol::event::SendMessages>(&event))
      messages->batch.each_message([this](const protocol::CallView& message, std::string_view) {
        count += message.token != 0 ? 1 : 0;
      });
  }
  std::uint64_t count = 0;
};

/// The caller is on a, and the child "x" runs on b or c.
struct World {
  explicit World(std::uint64_t seed = 1) : cluster({seed, {}, {}, {}, 1h}) {
    cluster.observe(through_loop);
    cluster.add_node("a", {"b"}, {}, [](HubConfig& config) { config.weight = 0; });
    cluster.add_node("b", {"a"});
    cluster.add_node("c", {"a"});
    cluster.run_for(3s);
    cluster.start("a", {{.id = "x", .type = "counter"}}, {});
    cluster.run_for(1s);
  }
  std::string next_body() { return "1 #" + std::to_string(++sent); }
  const Operation& begin_call(Duration timeout = 20s) {
    ++calls;
    return cluster.call("a", "x", "add", next_body(), timeout);
  }
  const Operation& wait_for(const Operation& call) {
    REQUIRE(cluster.run_until([&] { return call.done(); }, 30s));
    cluster.run_for(60us);  // the loop falls asleep
    return call;
  }
  /// Returns a call that is in flight on a lent link.
  const Operation& begin_lent_call(Duration timeout = 20s) {
    for (int attempt = 0; attempt < 100; ++attempt) {
      const auto before = through_loop.count;
      const auto& call = begin_call(timeout);
      cluster.run_for(cluster.faults().turn_delay_max);
      if (through_loop.count == before) return call;
      wait_for(call);
    }
    FAIL("no link is lent");
    return begin_call();
  }
  std::string owner() const { return std::string(cluster.workers().activations.back().node.name()); }
  void check_handled_once_in_order() {
    cluster.run_for(10s);
    const auto& handled = cluster.workers().handled;
    CHECK(handled.size() == sent);
    CHECK(std::ranges::is_sorted(handled, {}, &Handled::number));
    CHECK(cluster.violations().empty());
  }

  CallsThroughLoop through_loop{};
  SimCluster cluster;
  std::uint64_t sent = 0;
  std::uint64_t calls = 0;
};

}  // namespace

TEST_CASE("lent link: most calls of one caller bypass the loop, and are counted like others") {
  World world;
  for (int i = 1; i <= 1'000; ++i) REQUIRE(world.wait_for(world.begin_call()).answer == std::to_string(i));
  world.check_handled_once_in_order();
  CHECK(world.through_loop.count < 500);
  const auto meters = world.cluster.node("a").meters();
  CHECK(meters.calls_ended.counts.front() == 1'000);
  CHECK(meters.now.calls_open == 0);
  CHECK(world.cluster.node(world.owner()).stats().resends == 0);
}

TEST_CASE("lent link: calls survive lost, repeated and reordered frames, and broken connections") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    World world(seed);
    auto& faults = world.cluster.faults();
    faults.loss = faults.duplicate = faults.reorder = 0.02;
    faults.reset = 0.002;
    for (int i = 0; i < 300; ++i) REQUIRE(world.wait_for(world.begin_call()).ok());
    faults.end();
    world.check_handled_once_in_order();
    CHECK(world.through_loop.count < world.calls);
  }
}

TEST_CASE("lent link: calls keep their order with casts while the child moves") {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    World world(seed);
    Rng rng(seed);
    for (int i = 0; i < 200; ++i) {
      if (i == 100) world.cluster.leave(world.owner());
      if (rng.chance(0.1)) world.cluster.cast("a", "x", "add", world.next_body());
      const auto& call = world.begin_call();
      if (rng.chance(0.1)) world.cluster.cast("a", "x", "add", world.next_body());
      REQUIRE(world.wait_for(call).ok());
    }
    world.check_handled_once_in_order();
    CHECK(world.cluster.workers().activations.size() == 2);
    CHECK(world.through_loop.count < world.calls);
  }
}

TEST_CASE("lent link: a call ends when its node dies") {
  World world;
  const auto& call = world.begin_lent_call();
  world.cluster.crash(world.owner());
  REQUIRE(world.wait_for(call).error);
  CHECK(call.error->code == ErrorCode::node_down);
}

TEST_CASE("lent link: a call ends at its deadline") {
  World world;
  const auto& call = world.begin_lent_call(50ms);
  world.cluster.pause(world.owner());
  REQUIRE(world.wait_for(call).error);
  CHECK(call.error->code == ErrorCode::timeout);
  CHECK(call.completed - call.issued <= 51ms);
}

}  // namespace lent_link_test
