// Simulated nodes that keep their ordinary children in a `registry_file`.
#include <doctest/doctest.h>

#include <cstdlib>
#include <string>
#include <vector>

#include "processhub/testing.hpp"
#include "tests/support/counter_messages.hpp"
#include "tests/support/registry_restarts.hpp"

namespace registry_file_test {

using namespace processhub;
using namespace counter_messages;
using namespace std::chrono_literals;
using Names = std::vector<std::string>;

namespace {

struct Tally : Worker {
  static void handlers(Handlers<Tally>& h) { h.on<&Tally::add>(); }
  std::int64_t& state() { return total; }
  std::int64_t add(const Add& m) { return total += m.by; }
  std::int64_t total = 0;
};

struct Nodes : testing::Cluster {
  explicit Nodes(const std::string& config = {})
      : Cluster({.types =
                     WorkerTypes().add<Tally>("tally").entity<Tally>("visit", {.durable = false, .idle = 1h}),
                 .config = HubConfig::from_text("registry_file = simulated\n" + config).value()}) {
    add_nodes(names);
    REQUIRE(settle());
  }
  void kill_and_restart_all() {
    run_for(1s);
    for (const auto& name : names) crash(name);
    for (const auto& name : names) restart(name);
    REQUIRE(settle());
  }
  Names ids() const {
    Names out;
    for (const auto& child : list("a")) out.push_back(child.spec.id);
    return out;
  }
  Names names{"a", "b", "c"};
};

}  // namespace

TEST_CASE(
    "registry file: exactly the children that were not stopped come back, despite old files and torn "
    "writes") {
  const char* wanted = std::getenv("PH_REGISTRY_SEEDS");  // NOLINT(concurrency-mt-unsafe): one thread
  for (std::uint64_t seed = 1; seed <= (wanted != nullptr ? std::stoull(wanted) : 40); ++seed) {
    CAPTURE(seed);
    CHECK(test::RegistryRestarts(seed).run() == "");
  }
}

TEST_CASE("registry file: the restart of one node removes none of the children that the file leaves out") {
  Nodes nodes;
  Names ids;
  for (int i = 0; i < 9; ++i) {
    const auto number = std::to_string(i);
    REQUIRE(nodes.start("a", {{.id = "temporary" + number, .type = "tally", .restart = Restart::temporary},
                              {.id = "durable" + number, .type = "tally", .durable = true}}));
    for (const auto* kind : {"temporary", "durable", "visit/"})
      REQUIRE(nodes.call<int>("a", kind + number, Add{7}));
  }
  nodes.run_for(1s);
  ids = nodes.children_on("b");
  REQUIRE(ids.size() > 3);
  nodes.crash("a");
  nodes.restart("a");
  REQUIRE(nodes.settle());
  for (const auto& id : ids) CHECK_MESSAGE(nodes.call<int>("a", id, Add{}).value() == 7, id);
}

TEST_CASE("registry file: families and stopped static children stay as they were, and generations rise") {
  Nodes nodes("[child.kept]\ntype = tally\n[child.stopped]\ntype = tally\n");
  REQUIRE(
      nodes.start("a", {{.id = "parent", .type = "tally"},
                        {.id = "member", .type = "tally", .parent = "parent"},
                        {.id = "helper", .type = "tally", .parent = "parent", .crashes_with_parent = true},
                        {.id = "once", .type = "tally", .restart = Restart::temporary}}));
  REQUIRE(nodes.stop("a", {"stopped"}));
  for (int round = 0; round < 3; ++round) {
    const auto before = nodes.lookup("a", "member").value().instances.at(0).generation;
    nodes.kill_and_restart_all();
    CHECK(nodes.ids() == Names{"kept", "member", "parent"});
    CHECK(before.epoch < nodes.lookup("a", "member").value().instances.at(0).generation.epoch);
  }
}

TEST_CASE("registry file: a temporary static child runs again after each full stop") {
  Nodes nodes("[child.job]\ntype = tally\nrestart = temporary\n");
  for (int round = 0; round < 3; ++round) {
    CHECK(nodes.ids() == Names{"job"});
    if (round == 1) REQUIRE(nodes.stop("a", {"job"}));
    nodes.kill_and_restart_all();
  }
}

TEST_CASE(
    "registry file: a durable child of an ordinary parent survives full stops, and the death of its parent's "
    "node") {
  for (const std::string parent : {"p", "q", "r", "s"}) {
    Nodes nodes;
    REQUIRE(nodes.start("a", {{.id = parent, .type = "tally"}}));
    REQUIRE(nodes.start("a", {{.id = "books", .type = "tally", .parent = parent, .durable = true}}));
    REQUIRE(nodes.call<int>("a", "books", Add{7}));
    for (int round = 0; round < 2; ++round) {
      nodes.kill_and_restart_all();
      CHECK(nodes.call<int>("a", "books", Add{}).value() == 7);
    }
    const auto victim = nodes.runs_on(parent).at(0);
    nodes.crash(victim);
    REQUIRE(nodes.settle());
    CHECK(nodes.call<int>(victim == "a" ? "b" : "a", "books", Add{}).value() == 7);
  }
}

TEST_CASE("registry file: the only seed starts no child that was stopped while it was down") {
  int starts = 0;
  const auto make = [&starts] { return ++starts, std::make_unique<Tally>(); };
  testing::Cluster nodes({.types = WorkerTypes().add<Tally>("tally", make),
                          .config = HubConfig::from_text("registry_file = simulated").value()});
  for (const auto* name : {"a", "b"}) nodes.add_node(name);
  for (const auto pause : {10'100ms, 10'800ms, 11'500ms}) {
    REQUIRE(nodes.settle());
    REQUIRE(nodes.start("a", {{.id = "gone", .type = "tally"}}));
    REQUIRE(nodes.leave("a"));
    REQUIRE(nodes.stop("b", {"gone"}));
    nodes.run_for(pause);
    starts = 0;
    nodes.restart("a");
    nodes.run_for(10s);
    CHECK((starts == 0 && nodes.list("a").empty()));
  }
}

TEST_CASE("registry file: a graceful stop writes the last change") {
  Nodes nodes;
  for (const auto* name : {"b", "c"}) REQUIRE(nodes.leave(name));
  REQUIRE(nodes.start("a", {{.id = "last", .type = "tally"}}));
  REQUIRE(nodes.leave("a"));
  nodes.restart("a");
  REQUIRE(nodes.settle());
  CHECK(nodes.ids() == Names{"last"});
}

}  // namespace registry_file_test
