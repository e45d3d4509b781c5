// A child with tens of thousands of messages that wait is restarted, crashes, moves or is stopped: each
// message has one fate, in order, and no turn of its node carries them all.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "transport/sim/engine/sim_cluster.hpp"

namespace full_mailbox_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;
namespace effect = processhub::protocol::effect;

namespace {

constexpr std::uint64_t kWaiting = 40'000;
constexpr std::size_t kMostInATurn = 5'000;

/// How much one turn of a node asks of its driver at most.
struct Turns final : ClusterObserver {
  void on_effect(const SimNode& node, const protocol::Effect& e) override {
    if (node.name() != at) return;
    const auto* hook = get_if<effect::RunHook>(&e);
    const bool dead = hook != nullptr && std::holds_alternative<hook::DeadLetter>(hook->event);
    dead_letters += dead ? 1 : 0;
    if (dead || holds_alternative<effect::Post>(e)) ++now;
  }
  void on_turn(const SimNode&) override {
    most = std::max(most, now);
    now = 0;
  }
  std::string at{};
  std::size_t now = 0;
  std::size_t most = 0;
  std::size_t dead_letters = 0;
};

struct World {
  /// The worker is stuck in a turn, so it could not hand over a state.
  World() : cluster({1, {}, {.migration = {"cold_swap", {{"handover", "false"}}}}, {}, 1h}) {
    cluster.observe(turns);
    cluster.add_node("a", {"b"});
    cluster.add_node("b", {"a"});
    cluster.run_for(3s);
    ChildSpec spec;
    spec.id = "x";
    spec.type = "counter";
    cluster.start("a", {spec}, {});
    cluster.run_for(1s);
    const auto& runs = cluster.workers().activations.back();
    turns.at = home = runs.node.name();
    cluster.faults().worker.turn_max = 10h;  // it does not come to its messages
    for (std::uint64_t n = 1; n <= kWaiting; ++n) cluster.cast(home, "x", "add", "1 #" + std::to_string(n));
    cluster.run_for(1s);
    REQUIRE(cluster.workers().handled.size() < 10);
    cluster.faults().worker.turn_max = 0us;
    turns.most = 0;
  }
  void check_all_in_order() {
    cluster.run_for(60s);
    const auto& handled = cluster.workers().handled;
    REQUIRE(handled.size() == kWaiting);
    for (std::uint64_t n = 1; n <= kWaiting; ++n) REQUIRE(handled[n - 1].number == n);
    CHECK(turns.most <= kMostInATurn);
  }

  Turns turns{};
  SimCluster cluster;
  std::string home{};
};

}  // namespace

TEST_CASE("a full child is restarted: its messages follow in slices") {
  World world;
  world.cluster.restart_child(world.home, "x");
  world.check_all_in_order();
}

TEST_CASE("a full child moves: its messages follow in slices") {
  World world;
  world.cluster.migrate(world.home, "x", world.home == "a" ? "b" : "a");
  world.check_all_in_order();
}

TEST_CASE("a full child is stopped: its messages are dead letters, a slice at a time") {
  World world;
  world.cluster.stop(world.home, protocol::event::Select::ids, {"x"}, {});
  world.cluster.run_for(10s);
  CHECK(world.turns.dead_letters == kWaiting);
  CHECK(world.turns.most <= kMostInATurn);
}

}  // namespace full_mailbox_test
