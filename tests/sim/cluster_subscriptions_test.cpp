// Durable subscriptions belong to the cluster: which rules a node applies, and when it refuses to confirm.
#include "core/api/publishing.hpp"
#include "tests/sim/promises/probe_cluster.hpp"

namespace cluster_subscriptions_test {

using namespace probe_cluster;

namespace {

/// Its nodes a and b have no section.
struct Shop : ProbeCluster {
  Shop() : ProbeCluster({.nodes = {"a", "b"}}) {}

  /// `to`: the receiver of its section; empty: it has none.
  void boot(const std::string& name, const std::string& to = {}) {
    cluster.add_node(name, {"a", "b", "c"}, {}, [&](HubConfig& config) {
      if (!to.empty()) config.subscriptions.push_back({"sales", "sales", "append", "entity/" + to});
    });
  }
  /// The receivers that a publication at this node has reached, or its error.
  std::string publish(const std::string& node) {
    cluster.run_for(5s);
    const auto text = std::to_string(++published);
    const auto request = publish_request("sales", "append", encode(Append{text}), false, {}).value();
    auto result =
        outcome(cluster.call(node, std::string(kPublishId), std::string(kPublishMessage), request, 5s));
    if (result != "ok") return result;
    cluster.run_for(3s);
    return std::string(count("entity/old " + text) != 0 ? "old" : "") +
           (count("entity/new " + text) != 0 ? "new" : "");
  }
  int published = 0;
};

}  // namespace

TEST_CASE("durable subscriptions: a rule holds on every node until its holder is back without it, or gone") {
  Shop shop;
  shop.boot("c", "old");
  CHECK(shop.publish("a") == "old");
  SUBCASE("forgotten") {
    shop.cluster.crash("c");
    shop.cluster.run_for(5min);
    CHECK(shop.publish("a") == "old");
    REQUIRE(shop.outcome(shop.cluster.forget("a", "c")) == "ok");
  }
  SUBCASE("restarted") {
    shop.cluster.crash("c");
    shop.boot("c");
  }
  SUBCASE("left") {
    shop.leave("c");
    CHECK(shop.publish("a") == "old");
    shop.cluster.run_for(2min);
  }
  SUBCASE("left, and unknown to all nodes") {
    for (const auto* name : {"c", "a", "b"}) shop.leave(name);
    for (const auto* name : {"a", "b"}) shop.boot(name);
    CHECK(shop.publish("a") == "old");
    shop.cluster.run_for(2min);
  }
  SUBCASE("crashed, and unknown to all nodes") {
    for (const auto* name : {"c", "a", "b"}) shop.cluster.crash(name);
    for (const auto* name : {"a", "b"}) shop.boot(name);
    shop.cluster.run_for(5min);
    CHECK(shop.publish("a") == "old");
    REQUIRE(shop.outcome(shop.cluster.forget("a", "c")) == "ok");
  }
  CHECK(shop.publish("a").empty());
  CHECK(shop.publish("b").empty());
}

TEST_CASE("durable subscriptions: a node that starts alone applies the stored rules, and ends none") {
  Shop shop;
  shop.boot("c", "old");
  CHECK(shop.publish("c") == "old");
  for (const auto* name : {"a", "b", "c"}) shop.leave(name);
  shop.boot("c");
  shop.cluster.run_for(5min);
  CHECK(shop.publish("c") == "old");
  shop.boot("a");
  CHECK(shop.publish("c").empty());
}

TEST_CASE("durable subscriptions: an edited section replaces the rule of its name on every node") {
  Shop shop;
  for (const auto* name : {"c", "d"}) shop.boot(name, "old");
  CHECK(shop.publish("a") == "old");
  shop.leave("c");
  shop.boot("c", "new");
  for (const auto* name : {"a", "c", "d"}) CHECK(shop.publish(name) == "new");
  shop.leave("c");
  shop.cluster.run_for(3min);
  for (const auto* name : {"a", "d"}) CHECK(shop.publish(name) == "old");
}

TEST_CASE("durable subscriptions: a node without a store refuses to confirm while a holder may return") {
  Shop shop;
  shop.cluster.omit_store("d");
  shop.boot("d");
  shop.boot("c", "old");
  CHECK(shop.publish("d") == "refused");
  shop.cluster.crash("c");
  shop.cluster.run_for(5min);
  CHECK(shop.publish("d") == "refused");
  REQUIRE(shop.outcome(shop.cluster.forget("a", "c")) == "ok");
  CHECK(shop.publish("d").empty());
}

TEST_CASE("durable subscriptions: a node without a store counts the publications that may lack a copy") {
  Shop shop;
  shop.cluster.omit_store("d");
  shop.boot("d");
  shop.boot("c", "old");
  shop.cluster.run_for(5s);
  for (const auto* name : {"a", "d", "d"})
    shop.cluster.node(name).submit(protocol::event::PublishTopic{"sales", "append", encode(Append{})});
  shop.cluster.run_for(1s);
  constexpr auto kStore = static_cast<std::size_t>(LossPlace::store);
  CHECK(shop.cluster.node("a").meters().topic_gaps[kStore] == 0);
  CHECK(shop.cluster.node("d").meters().topic_gaps[kStore] == 2);
}

}  // namespace cluster_subscriptions_test
