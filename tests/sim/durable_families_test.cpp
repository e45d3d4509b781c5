// A durable child is erased when its parent is erased, and not because its parent has gone in another way.
#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/ledger_cluster.hpp"

namespace durable_families_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

namespace {

const auto& kNodes = LedgerCluster::kNodes;

/// Three nodes and the child "parent".
class Family : public LedgerCluster {
 public:
  Family(std::uint64_t seed, bool durable_parent) : LedgerCluster(seed) {
    cluster.start("a", {{.id = "parent", .type = "ledger", .durable = durable_parent}});
    comes_to_rest();
  }
  void start_child_at(const std::string& node) {
    cluster.start(node, {{.id = "child", .type = "ledger", .parent = "parent", .durable = true}});
    comes_to_rest();
    REQUIRE(book(node, "child") == "1");
  }
  void only_a_is_back() {
    for (const auto& name : kNodes) cluster.crash(name);
    cluster.add_node("a", {});
  }
};

}  // namespace

TEST_CASE("durable families: a child comes back though its parent does not, and belongs to the next one") {
  Family family(1, false);
  family.start_child_at("b");
  family.only_a_is_back();
  family.cluster.run_for(60s);
  CHECK(family.book("a", "child") == "2");
  family.cluster.start("a", {{.id = "parent", .type = "ledger"}});
  family.comes_to_rest();
  family.cluster.erase("a", protocol::event::Select::ids, {"parent"});
  family.comes_to_rest();
  CHECK(family.book("a", "child") == "no_such_child");
}

TEST_CASE("durable families: a child waits for a parent that the store has yet to tell of") {
  Family family(1, true);
  auto& cluster = family.cluster;
  family.start_child_at("b");
  std::vector<ChildSpec> others(store::kChangesPage, {.type = "ledger", .durable = true});
  for (std::size_t i = 0; i < others.size(); ++i) others[i].id = "other" + std::to_string(i);
  cluster.start("a", std::move(others));
  family.comes_to_rest();
  for (const auto& name : kNodes) {  // its claims make it the last of the news
    cluster.migrate("a", "parent", name);
    cluster.run_for(1s);
  }
  family.only_a_is_back();
  REQUIRE(cluster.run_until([&] { return cluster.node("a").registry().contains("child"); }, 10s));
  REQUIRE_FALSE(cluster.node("a").registry().contains("parent"));
  cluster.store()->away = true;
  cluster.run_for(60s);
  cluster.store()->away = false;
  family.comes_to_rest();
  CHECK(family.book("a", "child") == "2");
}

TEST_CASE("durable families: a child outlives a start of its parent that is undone") {
  Family family(1, false);
  family.start_child_at("b");
  family.only_a_is_back();
  family.comes_to_rest();
  const auto& start = family.cluster.start(
      "a", {{.id = "parent", .type = "ledger"}, {.id = "child", .type = "ledger", .parent = "parent"}},
      {.on_failure = OnFailure::rollback});
  family.comes_to_rest();
  REQUIRE(start.started.rolled_back);
  CHECK(family.book("a", "child") == "2");
}

TEST_CASE("durable families: a durable child with crashes_with_parent is refused") {
  Family family(1, true);
  const auto& start = family.cluster.start(
      "b",
      {{.id = "child", .type = "ledger", .parent = "parent", .crashes_with_parent = true, .durable = true}});
  family.comes_to_rest();
  CHECK(start.error.value().code == ErrorCode::invalid);
  CHECK(start.error.value().message.contains("crashes_with_parent"));
}

TEST_CASE("durable families: an edited file starts a plain parent anew, and spares its durable child") {
  Family family(1, false);
  auto& cluster = family.cluster;
  cluster.stop("a", protocol::event::Select::ids, {"parent"});
  const auto boot_with = [&](const std::string& tag) {
    family.comes_to_rest();
    cluster.crash("a");
    cluster.add_node("a", kNodes, {}, [&](HubConfig& config) {
      config.static_children = {{.id = "parent", .type = "ledger", .tag = tag}};
      config.follow_files = true;
    });
    family.comes_to_rest();
  };
  boot_with("old");
  family.start_child_at("b");
  cluster.start("b", {{.id = "plain", .type = "ledger", .parent = "parent"}});
  boot_with("new");
  CHECK(cluster.node("b").registry().at("parent")->spec->spec.kind->tag == "new");
  CHECK(family.book("a", "plain") == "no_such_child");
  CHECK(family.book("a", "child") == "2");
}

TEST_CASE(
    "durable families: nodes that follow their files by themselves erase no state for a plain section") {
  Family family(1, true);
  REQUIRE(family.book("a", "parent") == "1");
  for (const auto& name : kNodes) family.cluster.crash(name);
  family.cluster.add_node("a", {}, {}, [](HubConfig& config) {
    config.static_children = {{.id = "parent", .type = "ledger"}};
    config.follow_files = true;
  });
  family.cluster.run_for(30s);
  CHECK(family.book("a", "parent") == "2");
}

TEST_CASE("durable families: a child whose start crosses the erasure of its parent ends too") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    Family family(seed, true);
    family.cluster.start("b", {{.id = "child", .type = "ledger", .parent = "parent", .durable = true}});
    family.cluster.erase("a", protocol::event::Select::ids, {"parent"});
    family.cluster.run_for(60s);
    CHECK(family.book("a", "child") == "no_such_child");
  }
}

}  // namespace durable_families_test
