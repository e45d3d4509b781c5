// Simulated nodes whose workers crash them, and nodes under majority_quorum that restart together.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "transport/sim/checks/final_checks.hpp"
#include "transport/sim/checks/quiet_checks.hpp"
#include "transport/sim/checks/safety_checks.hpp"

namespace native_crashes_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;
using Names = std::vector<std::string>;

namespace {

constexpr std::uint64_t kSeeds = 10;
const Names kNodes{"a", "b", "c", "d", "e"};

enum class Notes { nowhere, in_store, in_files };

ClusterOptions options(std::uint64_t seed, Notes notes, bool quorum = false) {
  ClusterOptions out{.seed = seed, .store = notes == Notes::in_store};
  if (notes == Notes::in_files) out.config.crash_file = "simulated";
  if (quorum) out.config.partition_tolerance = {"majority_quorum", {{"initial_cluster_size", "5"}}};
  return out;
}

class Lab {
 public:
  explicit Lab(ClusterOptions given) : cluster(std::move(given)) {
    for (const auto& name : kNodes) cluster.add_node(name, kNodes);
    settle();
  }
  void settle() {
    REQUIRE(quiet_.settle(120s));
    for (const auto& violation : cluster.violations()) FAIL_CHECK(violation.what);
    if (const auto problem = crash_problem(cluster, crashes)) FAIL_CHECK(problem->what);
  }
  std::string survivor() const { return cluster.running_nodes().front()->name(); }
  /// Returns how many nodes have crashed so far.
  std::size_t ensure(const ChildSpec& spec) {
    cluster.start(survivor(), {spec}, {.ensure = true});
    return run_on();
  }
  /// Like a service manager, it starts the nodes again that have crashed.
  std::size_t run_on() {
    cluster.run_for(10s);
    for (const auto* node : cluster.nodes())
      if (!node->running()) cluster.restart(node->name());
    settle();
    return crashes.all().size();
  }
  void restart(const Names& names) {
    for (const auto& name : names) cluster.crash(name);
    for (const auto& name : names) cluster.restart(name);
  }
  Names with_quorum() const {
    Names out;
    for (const auto* node : cluster.running_nodes())
      if (!node->cluster().partitioned) out.push_back(node->name());
    return out;
  }

  SimCluster cluster;
  NativeCrashes crashes{cluster};

 private:
  SafetyChecks safety_{cluster};
  QuietChecks quiet_{cluster, safety_};
};

const ChildSpec kFragile{.id = "x", .type = "counter", .tag = std::string(NativeCrashes::kTag)};

}  // namespace

TEST_CASE("native crash: ensure costs no second node, and a restart or a stop lets the child run again") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Lab lab(options(seed, Notes::nowhere));
    CHECK(lab.ensure(kFragile) == 1);
    CHECK(lab.ensure(kFragile) == 1);
    lab.cluster.restart_child(lab.survivor(), "x");
    CHECK(lab.run_on() == 2);
    lab.cluster.stop(lab.survivor(), StopBy::ids, {"x"});
    CHECK(lab.run_on() == 2);
    CHECK(lab.ensure(kFragile) == 3);
  }
}

TEST_CASE("native crash: a reporter that is late or hangs costs no second node") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    auto given = options(seed, Notes::nowhere);
    if (seed > kSeeds / 2) given.config.synchronization.name = "gossip";
    Lab lab(given);
    lab.crashes.set_reporter_faults({.late = 1, .hang = seed % 2 == 0 ? 1.0 : 0.0});
    for (const auto* id : {"x", "y"}) lab.ensure({.id = id, .type = "counter"});
    lab.cluster.cast("a", "x", std::string(NativeCrashes::kMessage), {});
    for (int second = 0; second < 15; ++second) {
      lab.cluster.run_for(1s);
      for (const auto& name : kNodes) lab.cluster.cast(name, "x", std::string(NativeCrashes::kMessage), {});
    }
    CHECK(lab.cluster.running_nodes().size() == kNodes.size() - 1);
    CHECK(lab.run_on() == 1);
    const auto& call = lab.cluster.call(lab.survivor(), "y", "get", {}, 5s);
    lab.cluster.run_for(1s);
    CHECK(call.ok());
  }
}

TEST_CASE("native crash: a quarantined parent does not run while its family is stopped") {
  Lab lab(options(1, Notes::nowhere));
  lab.ensure({.id = "parent", .type = "counter"});
  for (const auto& id : kNodes) lab.ensure({.id = id, .type = "counter", .parent = "parent"});
  lab.cluster.cast("a", "parent", std::string(NativeCrashes::kMessage), {});
  REQUIRE(lab.run_on() == 1);
  const auto activations = lab.cluster.workers().activations.size();
  const auto& stop = lab.cluster.stop("a", StopBy::ids, {"parent"});
  lab.run_on();
  CHECK(stop.stopped.children.size() == kNodes.size() + 1);
  CHECK(lab.cluster.workers().activations.size() == activations);
}

TEST_CASE("native crash: the mark outlives all nodes, and holds the child until its spec changes") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Lab lab(options(seed, seed % 2 == 0 ? Notes::in_store : Notes::in_files));
    CHECK(lab.ensure(kFragile) == 1);
    lab.restart(kNodes);
    lab.settle();
    CHECK(lab.ensure(kFragile) == 1);
    lab.restart(kNodes);
    lab.settle();
    auto changed = kFragile;
    changed.max_restarts = 1;
    CHECK(lab.ensure(changed) == 2);
  }
}

TEST_CASE(
    "isolate: a bug that children meet one after another costs one node, and the others keep their state") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    auto given = options(seed, Notes::in_store);
    given.config.on_native_crash = "isolate";
    given.faults.loss = given.faults.duplicate = 0.01;
    Lab lab(given);
    Names ids;
    for (int i = 0; i < 20; ++i)
      lab.cluster.start("a", {{.id = ids.emplace_back("c" + std::to_string(i)), .type = "counter"}}, {});
    lab.settle();
    for (const auto& id : ids) lab.cluster.call("a", id, "add", "7", 5s);
    lab.cluster.run_for(5s);
    const auto node_of = [&](const std::string& id) {
      return lab.cluster.node(lab.survivor()).registry().at(id)->instances.front().ref.node;
    };
    const auto crash_all = [&] {
      for (const auto& id : ids) {
        lab.cluster.cast(lab.survivor(), id, std::string(NativeCrashes::kMessage), {});
        lab.cluster.run_for(300ms);
      }
    };
    const auto doomed = node_of(ids.front());
    Names spared;
    std::ranges::copy_if(ids, std::back_inserter(spared),
                         [&](const auto& id) { return node_of(id) != doomed; });
    crash_all();
    lab.settle();
    CHECK(lab.crashes.all().size() == 1);
    for (const auto& id : ids) {
      const auto& total = lab.cluster.call(lab.survivor(), id, "get", {}, 5s);
      lab.cluster.run_for(1s);
      CHECK(total.answer == (std::ranges::count(spared, id) != 0 ? "7" : "0"));
    }

    lab.cluster.restart_child(lab.survivor(), ids.front());  // unlike a quarantine, this releases nothing
    CHECK(lab.run_on() == 1);
    lab.restart(kNodes);
    lab.settle();
    CHECK(lab.ensure(kFragile) == 1);
    const auto& released = lab.cluster.operate(lab.survivor(), request::Unisolate{"counter"});
    lab.settle();
    CHECK(released.ok());
    lab.cluster.restart_child(lab.survivor(), "x");
    CHECK(lab.run_on() == 2);
  }
}

TEST_CASE("stored votes: however many nodes restart at once, all have a quorum again") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Lab lab(options(seed, seed % 2 == 0 ? Notes::in_store : Notes::in_files, true));
    lab.ensure({.id = "c", .type = "counter"});
    for (const auto& names : {Names{"a", "b", "c"}, Names{"b", "c", "d", "e"}, kNodes}) {
      lab.restart(names);
      lab.settle();
      CHECK(lab.with_quorum() == kNodes);
    }
  }
}

TEST_CASE("stored votes: when all nodes restart during a partition, only the larger side ever runs") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    auto given = options(seed, seed % 2 == 0 ? Notes::in_store : Notes::in_files, true);
    given.config.static_children = {{.id = "c", .type = "counter"}};
    Lab lab(given);
    lab.cluster.split({"a", "b"}, {"c", "d", "e"});
    lab.cluster.run_for(std::chrono::milliseconds(400 * (seed - 1)));
    lab.restart(kNodes);
    const auto answers = [&](const char* node) {
      const auto& call = lab.cluster.call(node, "c", "get", {}, 1s);
      lab.cluster.run_for(1s);
      return call.ok();
    };
    for (int second = 0; second < 30; ++second) CHECK_FALSE(answers("a"));
    CHECK(answers("c"));
    CHECK(lab.with_quorum() == Names{"c", "d", "e"});
    lab.cluster.heal_all();
    lab.settle();
    CHECK(lab.with_quorum() == kNodes);
  }
}

TEST_CASE("stored votes: without a place for them a restart of most nodes still needs an operator") {
  Lab lab(options(1, Notes::nowhere, true));
  lab.restart({"a", "b", "c"});
  lab.cluster.run_for(60s);
  CHECK(lab.with_quorum().empty());
  lab.cluster.reset_size("d");
  lab.settle();
  CHECK(lab.with_quorum() == kNodes);
}

}  // namespace native_crashes_test
