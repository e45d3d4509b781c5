// What guarantees.md promises when a durable child or entity is stopped.
#include "tests/sim/promises/probe_cluster.hpp"

namespace stop_promises_test {

using namespace probe_cluster;

namespace {

void say_goodbye(Probe& probe) {
  probe.ctx().cast("witness", Append{"cast"});
  probe.ctx().publish("news", Append{"published"});
  probe.ctx().send("witness", Append{"sent"});
}

void check_goodbyes(ProbeCluster& lab, std::size_t expected) {
  lab.cluster.run_for(10s);
  CHECK(lab.count("x stop") == 1);
  for (const std::string way : {"cast", "published", "sent"})
    CHECK_MESSAGE(lab.count("witness " + way) == expected, way);
}

/// Returns a call that is applied, but whose caller is paused before the answer arrives.
const Operation& lose_answer(ProbeCluster& lab, const std::string& caller, const char* child) {
  const std::string id = child;
  const auto& call = lab.call(caller, id, Append{"1"}, 3h);
  REQUIRE(lab.cluster.run_until([&] { return lab.count(id + " 1") == 1; }, 5s));
  lab.cluster.split({caller}, lab.all_but(caller));
  lab.cluster.pause(caller);
  lab.cluster.run_for(10s);
  return call;
}

}  // namespace

TEST_CASE("promises: on_stop of an erased durable child follows the erasure") {
  ProbeCluster lab;
  lab.start({.id = "x", .durable = true});
  auto& shared = *lab.cluster.store();
  lab.on_stop = [&](Probe& /*probe*/) { CHECK(shared.referee.rows().begin()->second.erased); };
  shared.away = true;  // so that an on_stop that does not wait comes first
  const auto& stop = lab.cluster.erase("a", StopBy::ids, {"x"});
  lab.cluster.run_for(1s);
  shared.away = false;
  CHECK(lab.outcome(stop) == "ok");
  CHECK(lab.count("x stop") == 1);
}

TEST_CASE("promises: a stop waits briefly for a member that is slow") {
  for (const bool resumes : {true, false}) {
    CAPTURE(resumes);
    ProbeCluster lab({.nodes = {"a", "b", "c", "d", "e"}});
    lab.start({.id = "x"});
    const auto others = lab.all_but(lab.runs_on("x").at(0));
    lab.cluster.pause(others.back());
    const auto& stop = lab.cluster.stop(others.front(), StopBy::ids, {"x"});
    lab.cluster.run_for(100ms);
    CHECK_FALSE(stop.done());
    if (resumes) lab.cluster.resume(others.back());
    lab.cluster.run_for(resumes ? 10ms : 310ms);
    CHECK(stop.ok());
  }
}

TEST_CASE("promises: a parent that has crashed moves only when its dependents have ended") {
  ProbeCluster lab;
  lab.start({.id = "parent"});
  lab.start({.id = "dependent", .parent = "parent", .crashes_with_parent = true});
  lab.start({.id = "grandchild", .parent = "dependent"});
  for (const auto& [id, node] : {std::pair("parent", "a"), {"dependent", "a"}, {"grandchild", "c"}})
    REQUIRE(lab.outcome(lab.cluster.migrate("a", id, node)) == "ok");
  lab.cluster.run_for(1s);
  lab.events.clear();
  lab.cluster.pause("c");  // so that the grandchild does not end
  lab.cast("a", "parent", "throw");
  REQUIRE(lab.cluster.run_until([&] { return lab.count("parent start") == 1; }, 1s));
  const auto& move = lab.cluster.migrate("a", "parent", "b");
  lab.cluster.run_for(1s);
  CHECK(lab.count("dependent stop") == 0);
  CHECK(lab.count("parent start") == 1);
  lab.cluster.resume("c");
  CHECK(lab.outcome(move) == "ok");
  CHECK(lab.count("dependent stop") == 1);
}

TEST_CASE("promises: messages from on_stop of an erased durable child are dropped") {
  for (const std::string node : {"a", "b", "c"}) {
    CAPTURE(node);
    ProbeCluster lab;
    for (const auto* id : {"x", "witness"}) lab.start({.id = id, .durable = true});
    lab.on_stop = say_goodbye;
    lab.cluster.store()->cut_off.insert(node);  // so that a save could overtake the erasure
    const auto& stop = lab.cluster.erase(node, StopBy::ids, {"x"});
    lab.cluster.run_for(1s);
    lab.cluster.store()->cut_off.clear();
    CHECK(lab.outcome(stop) == "ok");
    check_goodbyes(lab, 0);
  }
}

TEST_CASE("promises: messages from on_stop are sent after finish or erase_self") {
  for (const bool finishes : {false, true}) {
    CAPTURE(finishes);
    ProbeCluster lab;
    for (const auto* id : {"x", "witness"})
      lab.start({.id = id, .restart = Restart::transient, .durable = true});
    lab.on_stop = say_goodbye;
    lab.run_in("x", [=](Probe& probe) { finishes ? probe.ctx().finish() : probe.ctx().erase_self(); });
    check_goodbyes(lab, 1);
    CHECK(lab.cluster.node("a").registry().contains("x") == finishes);
  }
}

TEST_CASE("promises: an erased entity answers a retry for an hour, and a later retry ends with unknown") {
  for (const auto delay : {58min, 63min}) {
    CAPTURE(delay.count());
    ProbeCluster lab({.nodes = {"a", "b"}});
    REQUIRE(lab.read("a", "entity/1").empty());
    const auto holder = lab.runs_on("entity/1").at(0);
    const auto caller = lab.all_but(holder).front();
    const auto& call = lose_answer(lab, caller, "entity/1");
    REQUIRE(lab.outcome(lab.cluster.erase(holder, StopBy::ids, {"entity/1"})) == "ok");
    lab.cluster.run_for(delay);
    lab.cluster.resume(caller);
    lab.cluster.heal_all();
    CHECK(lab.outcome(call) == (delay < 1h ? "ok" : "unknown"));
    CHECK(lab.count("entity/1 1") == 1);
  }
}

TEST_CASE("promises: a retry goes to a durable successor, and ends with unknown at an ordinary one") {
  for (const bool durable : {false, true}) {
    CAPTURE(durable);
    ProbeCluster lab;
    lab.start({.id = "x", .durable = true});
    const auto holder = lab.runs_on("x").at(0);
    const auto caller = lab.all_but(holder).front();
    const auto& call = lose_answer(lab, caller, "x");
    REQUIRE(lab.outcome(lab.cluster.erase(holder, StopBy::ids, {"x"})) == "ok");
    REQUIRE(lab.outcome(lab.cluster.start(holder, {{.id = "x", .type = "probe", .durable = durable}})) ==
            "ok");
    lab.cluster.resume(caller);
    lab.cluster.heal_all();
    CHECK(lab.outcome(call) == (durable ? "ok" : "unknown"));
    CHECK(lab.read(holder, "x") == (durable ? "1" : ""));
  }
}

TEST_CASE("promises: a durable child outlives its section, and an apply spares it") {
  for (const bool has_file : {false, true}) {
    CAPTURE(has_file);
    HubConfig config{.static_children = {{.id = "x", .type = "probe", .durable = true}}};
    if (has_file) config.registry_file = "simulated";
    ProbeCluster lab({.config = config});
    REQUIRE(lab.outcome(lab.call("a", "x", Append{"kept"})) == "ok");
    for (const auto& name : lab.nodes) lab.cluster.crash(name);
    for (const auto& name : lab.nodes) {
      // Another config needs another SimNode, which gets the disk of the old one.
      auto& old = lab.cluster.node(name);
      auto& edited =
          lab.cluster.add_node(name, lab.nodes, {}, [](HubConfig& c) { c.static_children.clear(); });
      lab.cluster.crash(name);
      if (has_file) edited.registry_file()->rows() = old.registry_file()->rows();
      lab.cluster.restart(name);
    }
    lab.cluster.run_for(30s);
    CHECK(lab.read("a", "x") == "kept");
    CHECK(lab.outcome(lab.cluster.operate("a", protocol::event::OperatorAction::apply_files)) == "ok");
    lab.cluster.run_for(10s);
    CHECK(lab.read("a", "x") == "kept");
  }
}

}  // namespace stop_promises_test
