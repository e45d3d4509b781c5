// A client that changes its node has each reliable message once and in order, and none from before its time.
#include <doctest/doctest.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "transport/sim/engine/sim_cluster.hpp"
#include "transport/sim/node/sim_client.hpp"

namespace client_topics_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t kSeeds = 12;

/// Four nodes whose clocks differ, and a client of a.
struct World {
  explicit World(std::uint64_t seed) : cluster({.seed = seed, .clock_spread = 1h}) {
    for (const char* name : {"a", "b", "c", "d"}) cluster.add_node(name, {"a", "b"});
    cluster.run_for(3s);
    client = &cluster.add_client("client", {"a"});
    cluster.run_for(100ms);
  }
  void subscribe(const std::vector<std::string>& patterns) {
    client->subscribe(patterns);
    cluster.run_for(50ms);
  }
  void publish(const std::string& node, const std::string& topic, const std::string& body) {
    cluster.node(node).submit(protocol::event::PublishTopic{topic, "m", body, true});
  }
  /// Of each of these nodes, under topics that are used once: no `missed` would show a loss.
  void stream(const std::vector<std::string>& nodes, int count) {
    for (int i = 0; i < count; ++i) {
      for (const auto& node : nodes) {
        const auto body = std::to_string(++last);
        publish(node, "t." + body, body);
        sent[node] += body + " ";
      }
      cluster.run_for(1ms);
    }
  }
  void lossy() {
    auto& faults = cluster.faults();
    faults.loss = faults.reorder = faults.duplicate = 0.02;
    faults.pub_loss = 0.2;
    faults.delay_max = 3ms;
  }
  std::string heard_of(const std::string& node) const {
    std::string bodies;
    for (const auto& news : client->heard()) {
      if (news.publisher.name() != node) continue;
      if (news.missed > 0) bodies += "(" + std::to_string(news.missed) + " missed) ";
      bodies += news.body + " ";
    }
    return bodies;
  }
  void check_all_came() {
    cluster.run_for(12s);
    for (const auto& of : sent) CHECK(heard_of(of.first) == of.second);
  }

  SimCluster cluster;
  SimClient* client = nullptr;
  std::map<std::string, std::string> sent{};
  int last = 0;
};

}  // namespace

TEST_CASE("client topics: nothing reliable is lost or doubled, however the client loses its node") {
  const std::map<std::string, std::function<void(SimCluster&)>> ways{
      {"leaves", [](SimCluster& c) { c.leave("a"); }},
      {"dies", [](SimCluster& c) { c.crash("a"); }},
      {"freezes", [](SimCluster& c) { c.pause("a"); }},
      {"is cut off", [](SimCluster& c) { c.cut_both("a", "client"); }},
      {"leaves, and the next one dies", [](SimCluster& c) {
         c.leave("a");
         c.scheduler().after(15ms, [&c] { c.crash("b"); });
       }}};
  for (const auto& way : ways) {
    for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
      CAPTURE(way.first);
      CAPTURE(seed);
      World world(seed);
      world.subscribe({"t.*"});
      if (seed % 3 != 0) world.lossy();
      world.stream({"c"}, 20);
      way.second(world.cluster);
      world.stream({"c", "d"}, 150);  // of d it has had nothing
      world.check_all_came();
      CHECK(world.client->gateway().name() != "a");
    }
  }
}

TEST_CASE("client topics: the next node tells nothing from before each subscription") {
  World world(1);
  world.publish("c", "x", "early");
  world.cluster.run_for(10ms);
  world.subscribe({"x"});
  world.publish("c", "y", "early");
  world.cluster.run_for(10ms);
  world.subscribe({"x", "y"});
  world.cluster.crash("a");
  for (const char* topic : {"x", "y", "z"}) world.publish("c", topic, topic);
  world.cluster.run_for(5s);
  CHECK(world.heard_of("c") == "x y ");
}

TEST_CASE("client topics: a long backlog comes in order before what is published meanwhile") {
  World world(1);
  world.subscribe({"t.*"});
  world.cluster.pause("a");
  world.stream(std::vector<std::string>(3, "c"), 7'000);
  CHECK(world.client->gateway().name() != "a");
  world.check_all_came();
}

TEST_CASE("client topics: what no node keeps any more shows as missed") {
  World world(1);
  world.subscribe({"x"});
  world.publish("c", "x", "first");
  world.cluster.run_for(10ms);
  world.cluster.pause("a");
  world.publish("c", "x", "pushed out");
  for (int i = 0; i < 9; ++i) world.publish("c", "other", Bytes(1'000'000, 'x'));
  world.publish("c", "x", "last");
  world.cluster.run_for(10s);
  CHECK(world.heard_of("c") == "first (1 missed) last ");
  CHECK(world.client->missed().back() == Missed{{}, world.client->heard().back().publisher, 2, true, false});
}

TEST_CASE("client topics: what is published between two subscriptions is not missed") {
  World world(1);
  for (const char* pattern : {"x", "y", "x"}) {
    world.subscribe({pattern});
    world.publish("c", "x", std::to_string(++world.last));
    world.cluster.run_for(10ms);
  }
  CHECK(world.heard_of("c") == "1 3 ");
}

TEST_CASE("client topics: a publisher leaves only when the other nodes have its reliable messages") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    World world(seed);
    world.subscribe({"t.*"});
    world.lossy();
    if (seed == 1) world.cluster.faults().pub_loss = 1;
    world.stream({"c"}, 20);
    world.cluster.leave("c");
    world.check_all_came();
  }
}

TEST_CASE("client topics: nothing is lost that a client publishes while its node leaves") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    World world(seed);
    auto& publisher = world.cluster.add_client("publisher", {"c"});
    world.subscribe({"t.*"});
    world.lossy();
    world.cluster.faults().loss = 0.1;
    for (int i = 0; i < 100; ++i) {
      if (i == 50) world.cluster.leave("c");
      publisher.publish({"t.x", "m", {}, true});
      world.cluster.run_for(1ms);
    }
    world.cluster.run_for(12s);
    CHECK(world.client->heard().size() == 100);
  }
}

}  // namespace client_topics_test
