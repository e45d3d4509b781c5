// Children with crashes_with_parent end when their active parent dies, and in no planned change.
#include <doctest/doctest.h>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"

namespace testing_kit_families_test {

namespace ph = processhub;
using namespace std::chrono_literals;

struct Throw {
  PROCESSHUB_FIELDS()
};

struct Member : ph::Worker {
  static void handlers(ph::Handlers<Member>& h) { h.on<&Member::fail>(); }
  void fail(Throw /*m*/) { throw std::runtime_error(ctx().id()); }
  int& state() { return total; }
  int total = 0;
};

/// Each parent has two children that crash with it.
struct Shops {
  Shops(std::uint64_t seed, const std::string& model, const std::vector<std::string>& nodes)
      : cluster(options(seed, model)) {
    cluster.add_nodes(nodes);
    REQUIRE(cluster.settle());
    for (int n = 0; n < 6; ++n) {
      const auto shop = "shop" + std::to_string(n);
      ph::ChildSpec till{.id = shop + "-till", .type = "member", .parent = shop, .crashes_with_parent = true};
      auto safe = till;
      safe.id = shop + "-safe";
      const bool is_durable = model != "active_active" && n % 2 == 1;
      REQUIRE(cluster.ensure("b", {{.id = shop, .type = "member", .durable = is_durable}, till, safe}));
    }
    REQUIRE(cluster.settle());
  }
  static ph::testing::ClusterOptions options(std::uint64_t seed, const std::string& model) {
    ph::testing::ClusterOptions all{
        .seed = seed, .types = ph::WorkerTypes{}.add<Member>("member"), .trace_lines = 0};
    if (!model.empty()) all.config.redundancy = {"replication", {{"model", model}}};
    return all;
  }
  std::size_t children() {
    cluster.run_for(2s);
    return cluster.list("b").size() - 6;
  }
  ph::testing::Cluster cluster;
};

TEST_CASE("families: a node that is replaced or restarted gracefully ends no child") {
  for (const auto* model : {"", "active_passive", "active_active"})
    for (std::uint64_t seed = 1; seed <= 25; ++seed) {
      INFO(std::string(model), ", seed ", seed);
      Shops shops(seed, model, {"a", "b"});
      shops.cluster.add_node("c");
      shops.cluster.run_for(seed * 100us);
      REQUIRE(shops.cluster.leave("a"));
      REQUIRE(shops.children() == 12);
      REQUIRE(shops.cluster.leave("c"));
      shops.cluster.restart("c");
      REQUIRE(shops.children() == 12);
    }
}

TEST_CASE("families: only the parents whose active instance was on a dead node lose their children") {
  for (const auto* model : {"", "active_passive"})
    for (const bool returns : {false, true}) {
      INFO(std::string(model), ", returns ", returns);
      Shops shops(1, model, {"a", "b", "c"});
      std::size_t spared = 0;
      for (int n = 0; n < 6; ++n) spared += shops.cluster.owner_of("shop" + std::to_string(n)) != "a" ? 2 : 0;
      REQUIRE((spared > 0 && spared < 12));
      shops.cluster.crash("a");
      if (returns) shops.cluster.restart("a");
      CHECK(shops.children() == spared);
    }
}

TEST_CASE("families: the exception of a passive replica ends no child") {
  Shops shops(1, "active_passive", {"a", "b"});
  const auto owners = shops.cluster.owners_of("shop0");
  REQUIRE(shops.cluster.cast("a", "shop0", Throw{}, ph::To::node(owners[1])));
  CHECK(shops.children() == 12);
  REQUIRE(shops.cluster.cast("a", "shop0", Throw{}));
  CHECK(shops.children() == 10);
}

}  // namespace testing_kit_families_test
