// The table of docs/reference/hooks.md names every hook once, and tells on which nodes it is told: that is
// so.
#include <doctest/doctest.h>

#include <chrono>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "processhub/hooks.hpp"
#include "tests/support/folders.hpp"
#include "transport/sim/checks/quiet_checks.hpp"
#include "transport/sim/checks/safety_checks.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace hooks_table_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

namespace {

using Names = std::set<std::string>;

/// What stands in the column "Runs on", for each hook.
std::map<std::string, std::string> told_on() {
  std::map<std::string, std::string> out;
  std::ifstream page(folders::source() + "/docs/reference/hooks.md");
  bool inside = false;
  for (std::string line; std::getline(page, line);) {
    if (line.starts_with("| Hook | Runs on |")) inside = true;
    if (!inside || !line.starts_with("| `")) continue;
    std::istringstream cells(line.substr(2));
    std::string hooks;
    std::string nodes;
    std::string when;
    std::getline(cells, hooks, '|');
    std::getline(cells, nodes, '|');
    std::getline(cells, when, '|');
    CHECK(when.size() > 10);
    for (std::size_t at = 0; (at = hooks.find('`', at)) != std::string::npos;) {
      const auto end = hooks.find('`', at + 1);
      const auto name = hooks.substr(at + 1, end - at - 1);
      CHECK_MESSAGE(out.emplace(name, nodes.substr(1)).second, name << " stands there twice");
      at = end + 1;
    }
  }
  return out;
}

/// Which nodes were told of each hook since the last look.
struct Witness : ClusterObserver {
  std::map<std::string, Names> told{};
  void on_effect(const SimNode& node, const protocol::Effect& effect) override {
    if (const auto* run = get_if<protocol::effect::RunHook>(&effect))
      told[std::string(hook_name(run->event))].insert(node.name());
    if (holds_alternative<protocol::effect::ChildrenArrived>(effect))
      told["children_arrived"].insert(node.name());
  }
};

}  // namespace

TEST_CASE("hooks: the table of the guide names each once") {
  Names documented;
  for (const auto& [name, nodes] : told_on()) documented.insert(name);
  Names there{"child_data", "child_starting"};
  for (const auto& name : hook_names()) there.insert(name);
  for (const auto& name : typed_hook_names()) there.insert(name);
  CHECK(documented == there);
}

TEST_CASE("hooks: each is told on the nodes that the table of the guide says") {
  const auto table = told_on();
  SimCluster cluster({});
  SafetyChecks safety(cluster);
  QuietChecks quiet(cluster, safety);
  Witness witness;
  cluster.observe(witness);
  std::size_t compared = 0;
  // Of one thing that happens to one child: "every node", or else the one that it concerns.
  const auto happened = [&](const Operation* request) {
    if (request != nullptr) REQUIRE(cluster.run_until([&] { return request->done(); }, 20s));
    REQUIRE(quiet.settle(20s));
    Names all;
    for (const auto* node : cluster.running_nodes()) all.insert(node->name());
    for (const auto& [hook, nodes] : std::exchange(witness.told, {})) {
      if (hook == "priority_changed" || hook == "node_suspected") continue;  // each node tells of itself
      CAPTURE(hook);
      ++compared;
      Names living;
      for (const auto& node : nodes)
        if (all.contains(node)) living.insert(node);
      if (table.at(hook).starts_with("every node"))
        CHECK(living == all);
      else
        CHECK(nodes.size() == 1);
    }
  };
  for (const auto* name : {"a", "b", "c"}) cluster.add_node(name, {"a"});
  REQUIRE(quiet.settle(20s));
  witness.told.clear();
  cluster.add_node("d", {"a"});
  happened(nullptr);
  const auto home = [&] { return std::string(cluster.node("a").told_running().at("x").node.name()); };
  happened(&cluster.start("a", {{.id = "x", .type = "counter"}}));
  happened(&cluster.restart_child(home(), "x"));
  happened(&cluster.migrate("a", "x", home() == "b" ? "c" : "b"));
  cluster.cast("c", "nobody", "add", {});
  happened(nullptr);
  const auto gone = home();
  cluster.crash(gone);
  happened(nullptr);
  happened(&cluster.stop("a", protocol::event::Select::ids, {"x"}));
  happened(&cluster.leave(gone == "b" ? "c" : "b"));
  CHECK(compared >= 20);
  CHECK(cluster.violations().empty());
}

}  // namespace hooks_table_test
