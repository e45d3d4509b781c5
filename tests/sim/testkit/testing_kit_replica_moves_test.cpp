// With hot_swap, each instance of a replicated child takes its state along, however often it moves.
#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_replica_moves_test {
namespace {

namespace ph = processhub;
using namespace std::chrono_literals;

struct Labelled : ph::Worker {
  static void handlers(ph::Handlers<Labelled>& /*h*/) {}
  std::string& state() { return label; }
  bool may_move() const override { return !is_busy; }
  std::string label;
  bool is_busy = false;
};

struct Setup {
  std::uint64_t seed = 1;
  int children = 1;
  std::string factor = "2";
  std::string model = "active_active";
  std::string retention = "none";
  std::string faults{};
};

/// Five nodes. The state of each instance is the name of the node on which it has started.
struct Replicas : ph::testing::Cluster {
  explicit Replicas(const Setup& setup)
      : Cluster({.seed = setup.seed,
                 .types = ph::WorkerTypes{}.add<Labelled>("labelled"),
                 .config = {.redundancy = {"replication", {{"factor", setup.factor}, {"model", setup.model}}},
                            .migration = {"hot_swap", {{"retention", setup.retention}}}},
                 .trace_lines = 0}) {
    add_nodes(names);
    REQUIRE(settle());
    for (int i = 0; i < setup.children; ++i) {
      ids.push_back("child-" + std::to_string(setup.seed) + "-" + std::to_string(i));
      REQUIRE(start("a", {{.id = ids.back(), .type = "labelled"}}));
    }
    REQUIRE(settle());
    for (const auto& id : ids)
      for (const auto& node : runs_on(id)) worker_on<Labelled>(node, id)->label = node;
    faults(setup.faults);
  }
  std::multiset<std::string> labels(const std::string& id) const {
    std::multiset<std::string> found;
    for (const auto& node : owners_of(id)) {
      const auto* worker = worker_on<Labelled>(node, id);
      found.insert(worker != nullptr ? worker->label : "no worker");
    }
    return found;
  }
  std::vector<std::string> nodes_without(const std::string& id) const {
    auto others = names;
    for (const auto& node : runs_on(id)) std::erase(others, node);
    return others;
  }

  std::vector<std::string> names{"a", "b", "c", "d", "e"};
  std::vector<std::string> ids{};
};

template <class T>
T one_of(std::mt19937_64& random, const std::vector<T>& choices) {
  return choices[random() % choices.size()];
}

/// Moves by hand, joins and leaves, which overlap. "a" stays, and so do enough nodes for three instances.
void change_at_random(Replicas& cluster, std::mt19937_64& random) {
  auto& names = cluster.names;
  int leaves = 0;
  for (int step = 0; step < 6; ++step) {
    const auto kind = random() % 4;
    if (kind == 0) {
      names.push_back("n" + std::to_string(step));
      cluster.add_node(names.back());
    } else if (kind == 1 && ++leaves <= 2) {
      const auto leaver = names[1 + random() % (names.size() - 1)];
      std::erase(names, leaver);
      cluster.begin_leave(leaver);
    } else {
      const auto id = one_of(random, cluster.ids);
      (void)cluster.migrate("a", id, one_of(random, names));  // refused while the target joins
    }
    cluster.run_for(one_of<ph::Duration>(random, {0ms, 1ms, 3ms, 20ms, 300ms, 5s}));
  }
}

}  // namespace

TEST_CASE("replicas: an instance keeps its state in its second move") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    Replicas cluster({.seed = seed});
    const auto id = cluster.ids.front();
    const auto labels = cluster.labels(id);
    for (const auto& target : cluster.nodes_without(id)) {
      REQUIRE(cluster.migrate("a", id, target));
      REQUIRE(cluster.settle());
      CHECK(cluster.labels(id) == labels);
    }
  }
}

TEST_CASE("replicas: a worker that retention keeps does not delay the replacement of a lost instance") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    Replicas cluster({.seed = seed, .retention = "1h"});
    const auto id = cluster.ids.front();
    const auto target = cluster.nodes_without(id).back();
    REQUIRE(cluster.migrate("a", id, target));
    cluster.run_for(1s);
    cluster.crash(cluster.owners_of(id).back());
    cluster.run_for(10s);
    CHECK(cluster.labels(id).count("no worker") == 0);
  }
}

TEST_CASE("replicas: an instance that cannot move does not delay the replacement of a lost one") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    Replicas cluster({.seed = seed, .model = seed % 2 == 0 ? "active_active" : "active_passive"});
    const auto id = cluster.ids.front();
    const auto busy = cluster.owner_of(id);
    cluster.worker_on<Labelled>(busy, id)->is_busy = true;
    for (const auto* name : {"x", "y", "z"})
      cluster.add_node(name, [](ph::HubConfig& config) { config.weight = 1000; });
    cluster.run_for(10s);
    auto others = cluster.runs_on(id);
    REQUIRE(std::erase(others, busy) == 1);
    REQUIRE(others.size() == 1);
    cluster.crash(others.front());
    CHECK(cluster.run_until([&] { return cluster.runs_on(id).size() == 2; }, 1s));
  }
}

TEST_CASE("replicas: a node leaves at once, though retention keeps a worker on it") {
  Replicas cluster({.retention = "1h"});
  const auto id = cluster.ids.front();
  const auto source = cluster.owners_of(id).back();
  REQUIRE(cluster.migrate("a", id, cluster.nodes_without(id).back()));
  cluster.run_for(1s);
  const auto began = cluster.now();
  CHECK(cluster.leave(source));
  CHECK(cluster.now() < began + 1s);
}

TEST_CASE("replicas: no instance loses its state in random planned changes") {
  const char* limit = std::getenv("PH_SIM_SEEDS");  // NOLINT(concurrency-mt-unsafe): one thread
  const std::uint64_t seeds = limit != nullptr ? std::stoull(limit) : 60;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    std::mt19937_64 random(seed);
    const Setup setup{.seed = seed,
                      .children = 8,
                      .factor = one_of<std::string>(random, {"2", "3"}),
                      .model = one_of<std::string>(random, {"active_active", "active_passive"}),
                      .retention = one_of<std::string>(random, {"none", "none", "2s"}),
                      .faults = one_of<std::string>(random, {"", "loss=0.02 pub_loss=0.05 delay_max=5ms"})};
    INFO("seed ", seed, ": ", setup.factor, " ", setup.model, " ", setup.retention, " ", setup.faults);
    Replicas cluster(setup);
    std::map<std::string, std::multiset<std::string>> before;
    for (const auto& id : cluster.ids) before[id] = cluster.labels(id);
    change_at_random(cluster, random);
    REQUIRE(cluster.settle(2min));
    for (const auto& id : cluster.ids) {
      CAPTURE(id);
      const auto after = cluster.labels(id);
      // A new active instance gets a copy of the state of the former one.
      CHECK((setup.model == "active_passive" ? !after.contains("") : after == before[id]));
    }
  }
}

}  // namespace testing_kit_replica_moves_test
