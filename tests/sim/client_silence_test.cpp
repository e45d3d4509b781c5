// A client whose nodes are frozen or replaced, or that has nothing to say for minutes.
#include <doctest/doctest.h>

#include <string>

#include "transport/sim/checks/quiet_checks.hpp"
#include "transport/sim/node/sim_client.hpp"

namespace client_silence_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

namespace {

/// Three nodes, the counter x on b, and a client of a.
struct World {
  explicit World(bool one_node = false) {
    for (const char* name : {"a", "b", "c"}) cluster.add_node(name, {"a"});
    REQUIRE(quiet.settle(20s));
    REQUIRE(end_of(cluster.start("a", {{.id = "x", .type = "counter"}})).ok());
    REQUIRE(end_of(cluster.migrate("a", "x", "b")).ok());
    client = &cluster.add_client("client", {"a"}, one_node);
    cluster.run_for(100ms);
  }
  const Operation& end_of(const Operation& operation) {
    REQUIRE(cluster.run_until([&] { return operation.done(); }, 70s));
    return operation;
  }
  const Operation& ask() { return cluster.call("client", "x", "get", {}, 60s); }
  void check_leaves(const std::string& frozen) {
    cluster.pause(frozen);
    const auto& stuck = end_of(ask());
    CHECK(stuck.error.value_or(Error{}).code == ErrorCode::unknown);
    CHECK(stuck.completed - stuck.issued >= 3s);
    CHECK(stuck.completed - stuck.issued <= 5s);
    CHECK(end_of(ask()).ok());
  }

  SimCluster cluster{{}};
  SafetyChecks safety{cluster};
  QuietChecks quiet{cluster, safety};
  SimClient* client = nullptr;
};

}  // namespace

TEST_CASE("client silence: a frozen gateway is left") {
  World world;
  world.check_leaves("a");
  CHECK(world.client->gateway().name() != "a");
}

TEST_CASE("client silence: the frozen node of a child is left, and the gateway stays") {
  World world;
  for (int i = 0; i < 3; ++i) {  // it learns the direct way
    REQUIRE(world.end_of(world.ask()).ok());
    world.cluster.run_for(50ms);
  }
  world.check_leaves("b");
  CHECK(world.client->gateway().name() == "a");
}

TEST_CASE("client silence: a node of another cluster at a known address gets no request") {
  SimCluster cluster({});
  cluster.add_node("a", {});
  cluster.add_node("t", {}, {}, [](HubConfig& config) { config.hub_id = "trial"; });
  cluster.pause("t");
  auto& client = cluster.add_client("client", {"a", "t"});
  cluster.run_for(3s);
  REQUIRE(client.gateway().name() == "a");
  cluster.crash("a");
  cluster.resume("t");
  REQUIRE(cluster.run_until([&] { return client.gateway().name() != "a"; }, 5s));
  const auto& call = cluster.call("client", "x", "get", {}, 20s);
  REQUIRE(cluster.run_until([&] { return call.done(); }, 30s));
  CHECK(call.error.value_or(Error{}).code == ErrorCode::refused);
  cluster.restart("a");
  cluster.run_for(5s);
  CHECK(client.gateway().name() == "a");
}

TEST_CASE("client silence: while all nodes are frozen, a call waits") {
  World world;
  for (const char* name : {"a", "b", "c"}) world.cluster.pause(name);
  const auto& call = world.ask();
  world.cluster.run_for(20s);
  CHECK_FALSE(call.done());
  for (const char* name : {"a", "b", "c"}) {
    world.cluster.resume(name);
    world.cluster.run_for(10ms);
  }
  CHECK(world.end_of(call).ok());
}

TEST_CASE("client silence: a subscriber of one node still hears after three idle minutes") {
  World world(true);
  world.client->subscribe({"t"});
  world.cluster.run_for(3min);
  world.cluster.node("b").submit(protocol::event::PublishTopic{"t", "m", {}, false});
  world.cluster.run_for(100ms);
  CHECK(world.client->heard().size() == 1);
}

TEST_CASE("client silence: a busy client on a slow line learns the other nodes") {
  World world;
  world.cluster.faults().delay_min = world.cluster.faults().delay_max = 150ms;
  auto& far = world.cluster.add_client("far", {"a"});
  for (int i = 0; i < 30; ++i) {
    far.publish({"t", "m"});
    world.cluster.run_for(100ms);
  }
  REQUIRE(far.gateway().name() == "a");
  world.cluster.crash("a");
  world.cluster.run_for(10s);
  CHECK((far.gateway().name() == "b" || far.gateway().name() == "c"));
}

TEST_CASE("client silence: a cast is unconfirmed until a node has it") {
  World world;
  world.cluster.pause("a");
  world.cluster.cast("client", "x", "add", "7");
  world.cluster.run_for(300ms);
  CHECK(world.client->has_unconfirmed());
  world.cluster.resume("a");
  CHECK(world.cluster.run_until([&] { return !world.client->has_unconfirmed(); }, 1s));
  CHECK(world.end_of(world.ask()).answer == "7");
}

}  // namespace client_silence_test
