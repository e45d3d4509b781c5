// What guarantees.md promises during a network partition, a move or a failure of the store.
#include "core/protocol/report.hpp"
#include "tests/sim/promises/probe_cluster.hpp"

namespace outage_promises_test {

using namespace probe_cluster;

namespace {

/// The node "a" has lost its quorum. The child "x" runs on the other side.
struct Minority : ProbeCluster {
  Minority() : ProbeCluster({.config = {.partition_tolerance = {"static_quorum", {{"quorum_size", "2"}}}}}) {
    start({.id = "x", .tag = "all"});
    cluster.split({"a"}, {"b", "c"});
    cluster.run_for(10s);
    REQUIRE(cluster.node("a").cluster().partitioned);
  }
  void cast_and_broadcast() {
    cast("a", "x", "c");
    cluster.broadcast("a", "all", "append", encode(Append{"b"}));
  }
  std::uint64_t dead_letters() { return cluster.node("a").stats().dead_letters; }
};

/// Asks a node for its concerns, as `doctor` does.
struct InspectedNode : ClusterObserver, ProbeCluster {
  explicit InspectedNode(const Setup& setup = {.nodes = {"a"}}) : ProbeCluster(setup) {
    cluster.observe(*this);
  }
  void on_effect(const SimNode& /*node*/, const protocol::Effect& effect) override {
    const auto* query = get_if<protocol::effect::AdminQuery>(&effect);
    if (query != nullptr && query->report) report = query->report;
  }
  bool reports(const std::string& check) {
    report = nullptr;
    REQUIRE(doctor.tell({.kind = protocol::ClientRequest::Kind::admin,
                         .content = {"inspect"},
                         .deadline = cluster.now() + 5s}));
    REQUIRE(cluster.run_until([this] { return report != nullptr; }, 5s));
    return std::ranges::count(report->concerns, check, &protocol::Concern::check) != 0;
  }

  SimClient& doctor = cluster.add_client("doctor", nodes);
  std::shared_ptr<const protocol::Report> report{};
};

/// The durable child "x" has cast to "witness", and the store is away before it has that save.
struct HeldCast : ClusterObserver, ProbeCluster {
  HeldCast() : ProbeCluster({.nodes = {"a"}}) {
    cluster.observe(*this);
    start({.id = "witness"});
    start({.id = "x", .durable = true});
    cluster.store()->away = true;
    call("a", "x", Run{script([](Probe& probe) -> Script {
           probe.text = "changed";
           probe.ctx().cast("witness", Append{"held"});
           co_return Result<void>();
         })});
    cluster.run_for(100ms);
  }
  void on_effect(const SimNode& /*node*/, const protocol::Effect& effect) override {
    const auto* line = get_if<protocol::effect::Log>(&effect);
    if (line != nullptr && line->text.ends_with("waited for it are dropped")) ++warnings;
  }
  int warnings = 0;
};

}  // namespace

TEST_CASE("promises: a temporary child on a silent node is removed after purge_interval") {
  ProbeCluster lab({.config = {.purge_interval = 30s}});
  lab.start({.id = "x", .restart = Restart::temporary});
  const auto holder = lab.runs_on("x").at(0);
  lab.cluster.pause(holder);
  lab.cluster.run_for(30s);
  for (const auto& node : lab.all_but(holder)) CHECK(lab.cluster.node(node).registry().contains("x"));
  lab.cluster.run_for(4s);  // the interval begins when the silence is noticed
  for (const auto& node : lab.all_but(holder)) CHECK(lab.cluster.node(node).registry().empty());
  CHECK(lab.count("x start") == 1);
}

TEST_CASE("promises: doctor hears of a child whose state is too large to move") {
  InspectedNode lab({.nodes = {"a"}, .config = {.max_message_size = 64 << 10}});
  const auto ids = {"p", "q", "r", "s", "t", "u", "v", "w"};
  for (const auto* id : ids) {
    lab.start({.id = id});
    lab.run_in(id, [](Probe& probe) { probe.text.assign(100'000, 'x'); });
  }
  CHECK_FALSE(lab.reports("state_stuck"));
  lab.cluster.add_node("b", {"a"});
  lab.cluster.run_for(20s);
  CHECK(lab.reports("state_stuck"));
  for (const auto* id : ids) lab.run_in(id, [](Probe& probe) { probe.text.clear(); });
  lab.cluster.run_for(2min);
  CHECK_FALSE(lab.reports("state_stuck"));
}

TEST_CASE("promises: if most nodes are silent, a temporary child is removed only after forget") {
  ProbeCluster lab;
  lab.start({.id = "x", .restart = Restart::temporary});
  const auto holder = lab.runs_on("x").at(0);
  const auto survivor = lab.all_but(holder).front();
  for (const auto& node : lab.all_but(survivor)) lab.cluster.pause(node);
  lab.cluster.run_for(5min);
  CHECK(lab.cluster.node(survivor).registry().contains("x"));
  REQUIRE(lab.outcome(lab.cluster.forget(survivor, holder)) == "ok");
  lab.cluster.run_for(2s);
  CHECK(lab.cluster.node(survivor).registry().empty());
  CHECK(lab.count("x start") == 1);
}

TEST_CASE("promises: a call on the side without the quorum waits until its timeout") {
  Minority lab;
  const auto& expires = lab.call("a", "x", Append{"1"}, 8s);
  const auto& outlasts = lab.call("a", "x", Append{"2"}, 30s);
  CHECK(lab.outcome(expires) != "ok");
  CHECK((expires.completed - expires.issued) / 100ms == 80);
  lab.cluster.heal_all();
  CHECK(lab.outcome(outlasts) == "ok");
  CHECK(lab.read("b", "x") == "2");
}

TEST_CASE("promises: casts and broadcasts wait 5 s for a quorum, and are then dead letters") {
  Minority lab;
  lab.cast_and_broadcast();
  lab.cluster.run_for(4900ms);
  CHECK(lab.dead_letters() == 0);
  lab.cluster.run_for(200ms);
  CHECK(lab.dead_letters() == 2);

  lab.cast_and_broadcast();
  lab.cluster.run_for(500ms);
  lab.cluster.heal_all();
  lab.cluster.run_for(10s);
  CHECK(lab.count("x c") == 1);
  CHECK(lab.count("x b") == 1);
  CHECK(lab.dead_letters() == 2);
}

TEST_CASE("promises: casts and broadcasts reach the copy on the sender's side of a partition") {
  ProbeCluster lab;
  lab.start({.id = "x", .tag = "all"});
  lab.cluster.split({"a"}, {"b", "c"});
  lab.cluster.run_for(10s);
  for (const std::string node : {"a", "b"}) {
    lab.cast(node, "x", node);
    lab.cluster.broadcast(node, "all", "append", encode(Append{node}));
  }
  lab.cluster.run_for(1s);
  CHECK(lab.read("a", "x") == "aa");
  CHECK(lab.read("c", "x") == "bb");
}

TEST_CASE("promises: a sent message crosses a partition through the store") {
  ProbeCluster lab;
  lab.cluster.split({"a"}, {"b", "c"});
  lab.cluster.run_for(10s);
  REQUIRE(lab.read("a", "entity/1").empty());
  CHECK(lab.read("b", "entity/1") == "timeout");
  lab.send("b", "entity/1", Append{"1"});
  lab.cluster.run_for(3s);
  CHECK(lab.read("a", "entity/1") == "1");
  CHECK(lab.count("entity/1 start") == 1);
}

TEST_CASE("promises: the read of an entity in a partition is at most a second old") {
  for (auto phase = 0ms; phase < 1s; phase += 100ms) {  // between two renewals of the lease
    CAPTURE(phase.count());
    ProbeCluster lab;
    REQUIRE(lab.outcome(lab.call("a", "entity/1", Append{"old"})) == "ok");
    lab.cluster.run_for(phase);
    const auto holder = lab.runs_on("entity/1").at(0);
    const auto others = lab.all_but(holder);
    lab.cluster.split({holder}, others);
    REQUIRE(lab.outcome(lab.call(others.front(), "entity/1", Append{"new"}, 30s)) == "ok");
    lab.cluster.run_for(1s);
    CHECK(lab.read(holder, "entity/1") == "timeout");
  }
}

TEST_CASE("promises: a call whose timeout passes during a move is not forwarded") {
  ProbeCluster lab({.config = {.migration = {"hot_swap"}}});
  lab.start({.id = "x"});
  const auto source = lab.runs_on("x").at(0);
  const auto others = lab.all_but(source);
  const auto& move = lab.cluster.migrate(source, "x", others[0]);
  REQUIRE(lab.cluster.run_until([&] { return lab.cluster.workers().activations[0].frozen.has_value(); }, 5s));
  lab.cluster.pause(others[0]);
  for (const auto& caller : {source, others[1]}) {
    lab.call(caller, "x", Append{"+"});
    CHECK(lab.outcome(lab.call(caller, "x", Append{"expired"}, 100ms)) == "timeout");
  }
  lab.cluster.run_for(100ms);
  lab.cluster.resume(others[0]);
  REQUIRE(lab.outcome(move) == "ok");
  lab.cluster.run_for(1s);
  CHECK(lab.read(source, "x") == "++");
}

TEST_CASE("promises: casts, broadcasts and publications are saved after a store outage") {
  ProbeCluster lab;
  lab.start({.id = "x", .tag = "all", .durable = true});
  const auto holder = lab.runs_on("x").at(0);
  const auto sender = lab.all_but(holder).front();
  lab.cluster.store()->away = true;
  lab.cast(sender, "x", "c");
  lab.cluster.run_for(10s);
  lab.cluster.broadcast(sender, "all", "append", encode(Append{"b"}));
  lab.cluster.run_for(10s);
  lab.cluster.node(sender).submit(
      protocol::event::PublishTopic{"news", "append", encode(Append{"p"}), false});
  lab.cluster.run_for(10s);
  lab.cluster.store()->away = false;
  lab.cluster.run_for(10s);
  lab.cluster.crash(holder);  // so that the answer comes from the store
  CHECK(lab.read(sender, "x") == "cbp");
}

TEST_CASE("promises: a restart waits for a save that holds back a cast") {
  HeldCast lab;
  lab.cluster.restart_child("a", "x");
  lab.cluster.run_for(3 * HubConfig().shutdown_timeout);
  CHECK(lab.count("x destroyed") == 0);
  lab.cluster.store()->away = false;
  CHECK(lab.read("a", "x") == "changed");
  CHECK(lab.read("a", "witness") == "held");
  CHECK(lab.count("x start") == 2);
  CHECK(lab.warnings == 0);
}

TEST_CASE("promises: the end of a node gives up a save that holds back a cast, and logs a warning") {
  for (const bool is_restarting : {false, true}) {
    CAPTURE(is_restarting);
    HeldCast lab;
    if (is_restarting) lab.cluster.restart_child("a", "x");
    lab.cluster.run_for(100ms);
    lab.cluster.leave("a");
    CHECK(lab.cluster.run_until([&] { return lab.count("x destroyed") == 1; }, 1min));
    CHECK(lab.count("witness held") == 0);
    CHECK(lab.warnings == 1);
  }
}

TEST_CASE(
    "promises: after lost commits a worker restarts from the store, and its node reports store_went_back") {
  for (const std::string id : {"x", "entity/1"}) {
    CAPTURE(id);
    InspectedNode lab;
    lab.start({.id = "x", .durable = true});
    lab.run_in(id, [](Probe& probe) { probe.ctx().send(probe.id, Append{"kept"}); });
    lab.cluster.run_for(2s);
    auto& shared = *lab.cluster.store();
    const auto standby = shared.referee;
    REQUIRE(lab.outcome(lab.call("a", id, Append{"lost"})) == "ok");
    CHECK_FALSE(lab.reports("store_went_back"));
    shared.referee = standby;
    ++shared.server;
    lab.cluster.run_for(10s);
    CHECK(lab.reports("store_went_back"));
    CHECK(lab.read("a", id) == "kept");
  }
}

}  // namespace outage_promises_test
