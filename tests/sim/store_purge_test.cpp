// What the store forgets by itself after an hour.
#include <doctest/doctest.h>

#include <chrono>
#include <memory>

#include "tools/hub-sim/bank/account.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace store_purge_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

TEST_CASE(
    "the store purges tombstones and stopped entities after an hour, and a static child stays stopped") {
  bank::Attempts attempts;
  const auto make = [&] { return std::make_unique<bank::LargeAccount>(attempts); };
  ClusterOptions options{.classes = std::make_shared<UserClasses>(), .store = true};
  options.classes->types.entity<bank::LargeAccount>("account", {.durable = true}, make);
  options.classes->types.add<bank::LargeAccount>("vault", make);
  options.config.static_children = {{.id = "static", .type = "vault", .durable = true}};
  SimCluster cluster(options);
  cluster.add_node("a", {});
  const auto done = [&](const Operation& op) {
    return cluster.run_until([&] { return op.done(); }, 10s) && op.ok();
  };
  const auto deposit = [&](const char* id) {
    return done(cluster.call("a", id, "deposit", encode(bank::Deposit{1, 5}), 5s));
  };
  REQUIRE(done(cluster.start("a", {{.id = "vault", .type = "vault", .durable = true}})));
  for (const auto* id : {"vault", "static", "account/1", "account/2"}) REQUIRE(deposit(id));
  REQUIRE(done(cluster.erase("a", protocol::event::Select::ids, {"vault", "static", "account/1"})));

  const auto& store = cluster.store()->referee;
  cluster.run_for(59min);
  CHECK(store.rows().size() == 2);
  CHECK(store.all_entities().size() == 2);
  cluster.run_for(3min);
  CHECK(store.rows().size() == 1);
  CHECK(store.all_entities().size() == 1);

  cluster.crash("a");
  cluster.restart("a");
  cluster.run_for(10s);
  CHECK(cluster.node("a").registry().empty());
  CHECK(deposit("account/1"));
}

}  // namespace store_purge_test
