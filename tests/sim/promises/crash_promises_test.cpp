// What guarantees.md promises after an exception or a native crash.
#include "tests/sim/promises/probe_cluster.hpp"
#include "transport/sim/engine/native_crashes.hpp"

namespace crash_promises_test {

using namespace probe_cluster;

namespace {

struct CrashingCluster : ProbeCluster {
  using ProbeCluster::ProbeCluster;

  /// The call comes from a client, which survives it. Returns its error code.
  std::string crash(const std::string& id) {
    cluster.add_client("client", nodes);
    cluster.run_for(1s);
    auto code = outcome(cluster.call("client", id, std::string(NativeCrashes::kMessage), {}, 30s));
    cluster.run_for(15s);
    REQUIRE(cluster.running_nodes().size() == nodes.size() - 1);
    return code;
  }
  std::string survivor() const { return cluster.running_nodes().front()->name(); }

  NativeCrashes crashes{cluster};
};

}  // namespace

TEST_CASE("promises: an exception restarts one replica, and too many fail the child on all nodes") {
  for (const std::string thrower : {"a", "b", "c"}) {
    CAPTURE(thrower);
    ProbeCluster lab({.config = with_three_replicas()});
    lab.start({.id = "x", .max_restarts = 1});
    lab.cast("a", "x", "kept", To::all);
    lab.cluster.run_for(1s);
    lab.cast("a", "x", "throw", To::node(thrower));
    lab.cluster.run_for(1s);
    CHECK(lab.count("x start") == 4);
    for (const auto& node : lab.nodes)
      CHECK(lab.read(node, "x", To::node(node)) == (node == thrower ? "" : "kept"));

    lab.cast("a", "x", "throw", To::node(thrower));
    lab.cluster.run_for(10s);
    CHECK(lab.runs_on("x").empty());
    for (const auto& node : lab.nodes) CHECK(lab.read(node, "x") == "stopped");
  }
}

TEST_CASE("promises: a reminder is retried after 1, 2, 4, 8 and 16 s, and format 1 then drops it") {
  for (const std::uint32_t format : {1U, store::kLatestFormat}) {
    CAPTURE(format);
    ProbeCluster lab({.nodes = {"a"}, .store_format = format});
    lab.start({.id = "x", .max_restarts = 1, .durable = true});
    lab.run_in("x", [](Probe& probe) { probe.ctx().remind("r", 1s, Append{"throw"}); });
    lab.cluster.run_for(2min);
    const auto& attempts = lab.events["x throw"];
    REQUIRE(attempts.size() == 6);
    for (std::size_t retry = 0; retry < 5; ++retry)
      CHECK((attempts[retry + 1] - attempts[retry]) / 100ms == (10 << retry));
    CHECK(lab.stored(store::Box::dead) == (format == 1 ? 0 : 1));
    CHECK(lab.read("a", "x").empty());
  }
}

TEST_CASE("promises: the replicas of a quarantined child are destroyed without on_stop") {
  for (const bool durable : {false, true}) {
    CAPTURE(durable);
    CrashingCluster lab({.config = with_three_replicas()});
    lab.start({.id = "x", .durable = durable});
    REQUIRE(lab.runs_on("x").size() == 3);
    lab.crash("x");
    CHECK(lab.runs_on("x").empty());
    CHECK(lab.count("x destroyed") == lab.count("x start"));
    CHECK(lab.count("x stop") == 0);
  }
}

TEST_CASE("promises: a fatal call ends with node_down or unknown, later calls and ensure with start_failed") {
  for (const bool durable : {false, true}) {
    CAPTURE(durable);
    CrashingCluster lab;
    const ChildSpec spec{.id = "x", .type = "probe", .durable = durable};
    lab.start(spec);
    const auto code = lab.crash("x");
    CHECK_MESSAGE((code == "node_down" || code == "unknown"), code);
    CHECK(lab.read("client", "x") == "start_failed");
    CHECK(lab.read(lab.survivor(), "x") == "start_failed");
    const auto& ensure = lab.cluster.start(lab.survivor(), {spec}, {.ensure = true});
    lab.outcome(ensure);
    CHECK(ensure.started.children.at(0).error.value().code == ErrorCode::start_failed);
  }
}

TEST_CASE("promises: reminders and sent messages wait for the end of a quarantine") {
  for (const std::string id : {"x", "entity/1"}) {
    CAPTURE(id);
    CrashingCluster lab;
    lab.start({.id = "x", .durable = true});
    lab.run_in(id, [](Probe& probe) { probe.ctx().remind("r", 10s, Append{"r"}); });
    lab.crash(id);
    lab.send(lab.survivor(), id, Append{"s"});
    lab.cluster.run_for(5min);
    CHECK(lab.count(id + " start") == 1);
    CHECK(lab.stored(store::Box::waiting) == 1);

    REQUIRE(lab.outcome(lab.cluster.restart_child(lab.survivor(), id)) == "ok");
    lab.cluster.run_for(1min);
    CHECK(lab.count(id + " r") == 1);
    CHECK(lab.count(id + " s") == 1);
    CHECK(lab.read(lab.survivor(), id).size() == 2);
  }
}

TEST_CASE(
    "promises: a node that knows only of the crash stops a quarantined child, also across a partition") {
  CrashingCluster lab;
  lab.start({.id = "x"});
  const auto crashed = lab.runs_on("x").at(0);
  lab.crash("x");
  lab.cluster.split({crashed}, lab.all_but(crashed));
  lab.cluster.restart(crashed);
  lab.cluster.run_for(10s);
  REQUIRE(lab.cluster.node(crashed).registry().empty());
  const auto& stop = lab.cluster.stop(crashed, StopBy::ids, {"x"});
  REQUIRE(lab.outcome(stop) == "ok");
  CHECK(stop.stopped);
  lab.cluster.heal_all();
  lab.cluster.run_for(30s);
  for (const auto& node : lab.nodes) CHECK(lab.read(node, "x") == "no_such_child");
  CHECK(lab.count("x start") == 1);
}

TEST_CASE("promises: the handler of a durable child never runs inline") {
  for (const bool durable : {false, true}) {
    CAPTURE(durable);
    ProbeCluster lab({.nodes = {"a"}});
    lab.start({.id = "x", .durable = durable});
    // Straight to the engine, so that only an inline turn can have run when this returns.
    const auto serial = lab.cluster.workers().activations.back().serial;
    REQUIRE(lab.cluster.node("a").workers().engine().deliver(serial, {{"append", encode(Append{"1"})}}));
    CHECK(lab.count("x 1") == (durable ? 0 : 1));
    CHECK(lab.read("a", "x") == "1");
  }
}

}  // namespace crash_promises_test
