// Tests of the manager: customers come, idle ones go, and a killed node takes nobody else along.
#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include <doctest/doctest.h>
#include <processhub/testing.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "customers.hpp"

namespace ph = processhub;
using namespace std::chrono_literals;
using Items = std::vector<std::string>;

namespace {

/// Three nodes, and the manager on one of them.
struct Shop {
  explicit Shop(std::uint64_t seed = 1)
      : cluster({.seed = seed,
                 .types = ph::WorkerTypes{}.add<Customer>("customer").add<Customers>("customers"),
                 .config = ph::HubConfig::from_text("migration = hot_swap\n[hub]\nid = shop\n").value()}) {
    cluster.add_nodes({"a", "b", "c"});
    REQUIRE(cluster.ensure("a", {{.id = "customers", .type = "customers"}}));
    REQUIRE(cluster.settle());
  }
  ph::Result<Basket> buy(const std::string& customer, const std::string& item, const char* node = "a") {
    return cluster.call<Basket>(node, "customers", Buy{customer, item});
  }
  ph::testing::Cluster cluster;
};

}  // namespace

TEST_CASE("a customer is there from his first purchase on, and keeps his basket") {
  Shop shop;
  REQUIRE(shop.buy("ada", "tea"));
  const auto basket = shop.buy("ada", "milk", "b");
  REQUIRE(basket);
  CHECK(basket->items == Items{"tea", "milk"});
  CHECK(shop.cluster.lookup("c", "customer/ada").value().spec.parent == "customers");
}

TEST_CASE("two first purchases at once find one customer") {
  Shop shop;
  const auto tea = shop.cluster.begin_call<Basket>("a", "customers", Buy{"ada", "tea"});
  const auto milk = shop.cluster.begin_call<Basket>("b", "customers", Buy{"ada", "milk"});
  REQUIRE(shop.cluster.run_until([&] { return tea.ready() && milk.ready(); }, 5s));
  REQUIRE(tea.result());
  REQUIRE(milk.result());
  CHECK(tea.result()->items.size() + milk.result()->items.size() == 3);
}

TEST_CASE("who has bought nothing for ten minutes goes, the others stay") {
  Shop shop;
  REQUIRE(shop.buy("ada", "tea"));
  REQUIRE(shop.buy("bob", "tea"));
  shop.cluster.run_for(6min);
  REQUIRE(shop.buy("bob", "milk"));
  shop.cluster.run_for(6min);
  CHECK_FALSE(shop.cluster.lookup("a", "customer/ada"));
  CHECK(shop.cluster.lookup("a", "customer/bob"));
}

TEST_CASE("all customers move to one node at once") {
  Shop shop;
  for (const auto* name : {"ada", "bob", "cyd", "dan", "eve"}) REQUIRE(shop.buy(name, "tea"));
  REQUIRE(shop.cluster.call<void>("a", "customers", Gather{"b"}));
  REQUIRE(shop.cluster.settle());
  for (const auto& child : shop.cluster.list("a")) {
    if (child.spec.id != "customers") CHECK(shop.cluster.runs_on(child.spec.id) == Items{"b"});
  }
  CHECK(shop.buy("ada", "milk").value().items == Items{"tea", "milk"});
}

TEST_CASE("the manager's node is killed on a bad network: its customers elsewhere keep what they have") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    Shop shop(seed);
    shop.cluster.faults("loss=0.03 delay_max=20ms");
    const Items names{"ada", "bob", "cyd", "dan", "eve", "fay", "gus", "hal"};
    for (const auto& name : names) REQUIRE(shop.buy(name, "tea"));
    REQUIRE(shop.cluster.settle());
    const auto gone = shop.cluster.runs_on("customers").front();
    const auto lost = shop.cluster.children_on(gone);
    shop.cluster.crash(gone);
    REQUIRE(shop.cluster.settle());
    const auto* node = gone == "a" ? "b" : "a";
    for (const auto& name : names) {
      const bool was_lost = std::find(lost.begin(), lost.end(), "customer/" + name) != lost.end();
      const auto basket = shop.buy(name, "milk", node);
      REQUIRE(basket);
      CHECK(basket->items.size() == (was_lost ? 1 : 2));
    }
    REQUIRE(shop.cluster.stop(node, {"customers"}));  // and all that belong to it
    REQUIRE(shop.cluster.settle());
    CHECK(shop.cluster.list(node).empty());
  }
}
