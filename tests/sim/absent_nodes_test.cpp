// What a cluster does while a node is absent: it waits for a restart, for a silent member, and for a voter.
#include "tests/sim/promises/probe_cluster.hpp"

namespace absent_nodes_test {

using namespace probe_cluster;

namespace {

HubConfig with_majority(int initial_size) {
  return {
      .partition_tolerance = {"majority_quorum", {{"initial_cluster_size", std::to_string(initial_size)}}}};
}

}  // namespace

TEST_CASE("takeover_delay: the children of a lost node wait for its restart, but no longer than that") {
  ProbeCluster lab({.config = {.takeover_delay = 20s}});
  lab.start({.id = "p"});
  const auto home = lab.runs_on("p").at(0);
  lab.cluster.crash(home);
  lab.cluster.run_for(15s);
  CHECK(lab.runs_on("p").empty());
  SUBCASE("it restarts") {
    lab.cluster.restart(home);
    lab.cluster.run_for(3s);
    CHECK(lab.runs_on("p") == Names{home});
  }
  SUBCASE("it stays away") { lab.cluster.run_for(7s); }
  SUBCASE("it is forgotten") {
    REQUIRE(lab.outcome(lab.cluster.forget(lab.all_but(home).front(), home)) == "ok");
    lab.cluster.run_for(1s);
  }
  CHECK(lab.runs_on("p").size() == 1);
  CHECK(lab.count("p start") == 2);
}

TEST_CASE("takeover_delay: a graceful leave moves its children at once") {
  ProbeCluster lab({.config = {.takeover_delay = 20s}});
  lab.start({.id = "p"});
  lab.leave(lab.runs_on("p").at(0));
  CHECK(lab.runs_on("p").size() == 1);
}

TEST_CASE("a leave keeps its states although another node is silent for longer than drain_timeout") {
  for (const auto silence : {12s, 60s}) {
    CAPTURE(silence.count());
    ProbeCluster lab({.config = {.suspect_after = 20s}});
    lab.start({.id = "p"});
    REQUIRE(lab.outcome(lab.call("a", "p", Append{"kept"})) == "ok");
    const auto home = lab.runs_on("p").at(0);
    const auto others = lab.all_but(home);
    lab.cluster.pause(others[0]);
    lab.cluster.leave(home);
    lab.cluster.run_for(silence);
    lab.cluster.resume(others[0]);
    lab.cluster.run_for(30s);
    CHECK_FALSE(lab.cluster.node(home).running());
    CHECK(lab.read(others[1], "p") == "kept");
  }
}

TEST_CASE("majority_quorum: with a size of three, five nodes scale down to two") {
  for (const bool at_once : {false, true}) {
    CAPTURE(at_once);
    ProbeCluster lab({.nodes = {"a", "b", "c", "d", "e"}, .config = with_majority(3)});
    lab.start({.id = "p"});
    REQUIRE(lab.outcome(lab.call("a", "p", Append{"kept"})) == "ok");
    for (const auto* name : {"e", "d", "c"}) at_once ? void(lab.cluster.leave(name)) : lab.leave(name);
    lab.cluster.run_for(20s);
    CHECK(lab.cluster.node("a").view().seats.size() == 3);
    lab.cluster.run_for(2min);
    CHECK(lab.cluster.node("a").view().seats.size() == 2);
    CHECK(lab.read("a", "p") == "kept");
  }
}

TEST_CASE("majority_quorum: two nodes restart in turn without losing their quorum") {
  ProbeCluster lab({.nodes = {"a", "b"}, .config = with_majority(2)});
  lab.start({.id = "p"});
  REQUIRE(lab.outcome(lab.call("a", "p", Append{"kept"})) == "ok");
  for (const auto* name : {"a", "b"}) {
    lab.leave(name);
    lab.cluster.run_for(5s);
    lab.cluster.restart(name);
    lab.cluster.run_for(5s);
  }
  CHECK(lab.read("a", "p") == "kept");
}

TEST_CASE("majority_quorum: after a graceful stop of all nodes, old names and new names form a cluster") {
  for (const int size : {1, 3}) {
    for (const bool at_once : {false, true}) {
      for (const auto& names : {Names{"a", "b", "c"}, Names{"x", "y", "z"}}) {
        CAPTURE(size);
        CAPTURE(at_once);
        CAPTURE(names.front());
        ProbeCluster lab({.config = with_majority(size)});
        for (const auto& name : lab.nodes) at_once ? void(lab.cluster.leave(name)) : lab.leave(name);
        lab.cluster.run_for(20s);
        for (const auto& name : names) lab.cluster.add_node(name, names);
        lab.cluster.run_for(10s);
        CHECK(lab.outcome(lab.cluster.start(names.front(), {{.id = "p", .type = "probe"}})) == "ok");
      }
    }
  }
}

TEST_CASE("majority_quorum: a voter that no running node has met can be forgotten") {
  ProbeCluster lab({.config = with_majority(3)});
  for (const auto& name : lab.nodes) lab.cluster.crash(name);
  for (const auto* name : {"a", "b"}) lab.cluster.restart(name);
  lab.cluster.run_for(20s);
  CHECK(lab.cluster.node("a").view().seats.size() == 3);
  REQUIRE(lab.outcome(lab.cluster.forget("b", "c")) == "ok");
  lab.cluster.run_for(2s);
  CHECK(lab.cluster.node("a").view().seats.size() == 2);
}

TEST_CASE("a file that all new nodes bring applies without hubctl forget") {
  const HubConfig config{.follow_files = true};
  ProbeCluster lab({.nodes = {}, .config = config});
  const auto boot = [&](const std::string& name, const Names& ids) {
    lab.cluster.add_node(name, {"a", "b", "x"}, {}, [&](HubConfig& own) {
      for (const auto& id : ids) own.static_children.push_back({.id = id, .type = "probe"});
    });
    lab.cluster.run_for(5s);
  };
  for (const auto* name : {"a", "b"}) boot(name, {"kept", "removed"});
  boot("x", {"kept"});
  lab.leave("a");
  boot("y", {"kept"});
  lab.leave("b");
  lab.cluster.run_for(1min);
  CHECK(lab.runs_on("removed").size() == 1);
  lab.cluster.run_for(2min);
  CHECK(lab.runs_on("removed").empty());
  CHECK(lab.runs_on("kept").size() == 1);
}

}  // namespace absent_nodes_test
