// A member without a store, as in a rolling restart that adds one, among members that run durable children.
#include <doctest/doctest.h>

#include <chrono>
#include <memory>
#include <string>

#include "processhub/worker.hpp"
#include "tests/support/counter_messages.hpp"
#include "transport/sim/engine/sim_cluster.hpp"
#include "transport/sim/machine/sim_store.hpp"

namespace node_without_store_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

namespace {

struct Plain : Worker {
  int& state() { return value; }
  int value = 0;
};

struct Tally : Worker {
  static void handlers(Handlers<Tally>& h) { h.on<&Tally::add>(); }
  std::int64_t& state() { return total; }
  std::int64_t add(const counter_messages::Add& m) { return total += m.by; }
  std::int64_t total = 0;
};

/// Only the node "a" has no store.
struct Mixed {
  explicit Mixed(const std::string& registry_file = {}) : cluster(options(registry_file)) {
    cluster.omit_store("a");
    for (const auto* name : {"a", "b", "c"}) cluster.add_node(name, {"a", "b", "c"});
    cluster.run_for(5s);
  }
  static ClusterOptions options(const std::string& registry_file) {
    ClusterOptions out{.classes = std::make_shared<UserClasses>(), .store = true};
    out.classes->types.add<Plain>("plain").add<Tally>("total").entity<Tally>("tally", {.durable = true});
    out.config.registry_file = registry_file;
    return out;
  }
  void await(const Operation& operation) {
    REQUIRE(cluster.run_until([&] { return operation.done(); }, 20s));
    REQUIRE(operation.ok());
  }
  void kill_all() {
    for (const auto* name : {"a", "b", "c"}) cluster.crash(name);
  }
  void restart_for_a_minute(const char* name) {
    cluster.restart(name);
    cluster.run_for(1min);
  }
  bool lists(const char* node, const char* id) { return cluster.node(node).registry().contains(id); }

  SimCluster cluster;
};

}  // namespace

TEST_CASE("node without a store: its stops and edits reach the store at once") {
  Mixed mixed;
  auto& cluster = mixed.cluster;
  for (const auto* id : {"stopped", "edited"})
    mixed.await(cluster.start("a", {{.id = id, .type = "plain", .durable = true}}));
  mixed.await(cluster.metadata("a", "edited", {{"owner", "ops"}}));
  mixed.await(cluster.erase("a", protocol::event::Select::ids, {"stopped"}));
  cluster.run_for(50ms);
  mixed.kill_all();
  mixed.restart_for_a_minute("b");
  CHECK(!mixed.lists("b", "stopped"));
  REQUIRE(mixed.lists("b", "edited"));
  CHECK(cluster.node("b").registry().at("edited")->spec->spec.kind->metadata == Metadata{{"owner", "ops"}});
}

TEST_CASE("node without a store: it never shadows a stored entity") {
  Mixed mixed;
  const auto add = [&](std::int64_t by) {
    const auto& call = mixed.cluster.call("a", "tally/1", "add", encode(counter_messages::Add{by}), 10s);
    mixed.await(call);
    return decode<std::int64_t>(call.answer).value();
  };
  CHECK(add(100) == 100);
  mixed.kill_all();
  mixed.restart_for_a_minute("a");
  const auto& alone = mixed.cluster.call("a", "tally/1", "add", encode(counter_messages::Add{1}), 10s);
  REQUIRE(mixed.cluster.run_until([&] { return alone.done(); }, 20s));
  CHECK(alone.error.value().code == ErrorCode::refused);
  CHECK(alone.error.value().message.contains("durable = false"));
  mixed.cluster.restart("b");
  mixed.cluster.run_for(3s);
  CHECK(add(5) == 105);
}

TEST_CASE("node without a store: it retries a call to a durable child that it began before joining") {
  Mixed mixed;
  auto& cluster = mixed.cluster;
  mixed.await(cluster.start("b", {{.id = "total", .type = "total", .durable = true}}));
  mixed.await(cluster.migrate("b", "total", "c"));
  cluster.store()->cut_off.insert("c");  // so that the call stays open
  cluster.omit_store("d");
  cluster.add_node("d", {"a", "b", "c"});
  const auto& call = cluster.call("d", "total", "add", encode(counter_messages::Add{1}), 20s);
  cluster.run_for(500ms);
  REQUIRE((mixed.lists("d", "total") && !call.done()));
  cluster.crash("c");
  mixed.await(call);
  CHECK(decode<std::int64_t>(call.answer).value() == 1);
}

TEST_CASE("node without a store: it keeps the restored children of a durable parent that it cannot know") {
  Mixed mixed("simulated");
  auto& cluster = mixed.cluster;
  mixed.await(cluster.start("b", {{.id = "parent", .type = "plain", .durable = true},
                                  {.id = "child", .type = "plain", .parent = "parent"}}));
  cluster.run_for(1s);
  mixed.kill_all();
  mixed.restart_for_a_minute("a");
  cluster.crash("a");
  mixed.restart_for_a_minute("a");
  mixed.restart_for_a_minute("b");
  for (const auto* node : {"a", "b"}) CHECK((mixed.lists(node, "parent") && mixed.lists(node, "child")));
  mixed.await(cluster.erase("a", protocol::event::Select::ids, {"parent"}));
  CHECK(!mixed.lists("a", "child"));
}

TEST_CASE("node without a store: with no durable child anywhere, it ends restored orphans") {
  Mixed mixed("simulated");
  mixed.await(mixed.cluster.start("b", {{.id = "parent", .type = "plain", .restart = Restart::temporary},
                                        {.id = "child", .type = "plain", .parent = "parent"}}));
  mixed.cluster.run_for(1s);
  mixed.kill_all();
  mixed.cluster.restart("a");
  REQUIRE(mixed.cluster.run_until([&] { return mixed.lists("a", "child"); }, 10s));
  CHECK(mixed.cluster.run_until([&] { return !mixed.lists("a", "child"); }, 1min));
}

}  // namespace node_without_store_test
