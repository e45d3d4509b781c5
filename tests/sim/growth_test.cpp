// What nodes say to each other about one child does not depend on how many there are: counts, not times.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "transport/sim/checks/quiet_checks.hpp"
#include "transport/sim/checks/safety_checks.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace growth_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

namespace {

/// Sent for each child.
struct Load {
  double frames = 0;
  double bytes = 0;
};

constexpr std::size_t kDeclared = 4'000;

/// Of a file in its `edition`. The last quarter belongs to the first one.
std::vector<ChildSpec> declared(int edition) {
  std::vector<ChildSpec> specs(kDeclared, {.type = "counter", .tag = "edition-" + std::to_string(edition)});
  for (std::size_t i = 0; i < specs.size(); ++i) {
    specs[i].id = "s" + std::to_string(i);
    if (i >= kDeclared / 4 * 3) specs[i].parent = "s0";
  }
  return specs;
}

/// Three nodes: one call starts all children, one node dies, one call stops them.
class Phases {
 public:
  explicit Phases(std::size_t children, ClusterOptions options = {})
      : children_(children), cluster_(std::move(options)) {
    for (const auto* name : {"a", "b", "c"}) cluster_.add_node(name, {"a", "b"});
    REQUIRE(quiet_.settle(20s));
  }

  Load start() {
    std::vector<ChildSpec> specs;
    for (auto& id : ids()) specs.push_back({.id = std::move(id), .type = "counter"});
    return measure([&] { cluster_.start("a", std::move(specs)); });
  }
  Load crash() {
    return measure([&] { cluster_.crash("c"); });
  }
  Load stop() {
    return measure([&] { cluster_.stop("a", protocol::event::Select::ids, ids()); });
  }
  SimCluster& cluster() { return cluster_; }
  /// With all invariants, and so many children in every registry.
  void comes_to_rest(std::size_t children) {
    REQUIRE(quiet_.settle(120s));
    for (const auto* node : cluster_.running_nodes()) CHECK(node->registry().size() == children);
    for (const auto& violation : cluster_.violations()) FAIL_CHECK(violation.what);
  }

 private:
  std::vector<std::string> ids() const {
    std::vector<std::string> out;
    for (std::size_t i = 0; i < children_; ++i) out.push_back("x" + std::to_string(100'000 + i));
    return out;
  }
  template <class Act>
  Load measure(Act act) {
    const auto before = cluster_.network().counters();
    act();
    REQUIRE(quiet_.settle(60s));
    const auto& now = cluster_.network().counters();
    const auto each = static_cast<double>(children_);
    return {static_cast<double>(now.frames + now.publications - before.frames - before.publications) / each,
            static_cast<double>(now.bytes + now.publication_bytes - before.bytes - before.publication_bytes) /
                each};
  }

  const std::size_t children_;
  SimCluster cluster_;
  SafetyChecks safety_{cluster_};
  QuietChecks quiet_{cluster_, safety_};
};

}  // namespace

TEST_CASE("growth: a child costs no more frames and bytes among 8,000 than among 1,000") {
  Phases few(1'000);
  Phases many(8'000);
  const auto compare = [](const std::string& what, Load one, Load other) {
    CAPTURE(what);
    MESSAGE(what, ", for each child: ", one.frames, " and ", other.frames, " frames, ", one.bytes, " and ",
            other.bytes, " bytes");
    CHECK(other.frames <= one.frames);
    CHECK(other.frames < 0.05);  // they travel together
    CHECK(other.bytes <= 1.1 * one.bytes);
  };
  compare("start", few.start(), many.start());
  compare("crash", few.crash(), many.crash());
  compare("stop", few.stop(), many.stop());
}

TEST_CASE("growth: children that wait for their turn to move are judged a bounded number of times a second") {
  ClusterOptions options;
  options.config.max_concurrent_moves = 10;
  Phases many(8'000, options);
  many.start();
  auto& cluster = many.cluster();
  cluster.faults().delay_min = cluster.faults().delay_max = 5ms;
  auto& newcomer = cluster.add_node("d", {"a"}, {}, [](HubConfig& config) { config.weight = 50; });
  REQUIRE(cluster.run_until([&] { return newcomer.meters().moved_here > 0; }, 20s));
  const auto before = newcomer.meters();
  cluster.run_for(1s);
  CHECK(newcomer.meters().moved_here > before.moved_here + 100);
  CHECK(newcomer.meters().now.children_waiting > 6'000);
  CHECK(newcomer.meters().judged - before.judged < 30'000);  // all of them ten times would be 70,000
  cluster.crash("b");                                        // with children that wait
  many.comes_to_rest(8'000);
}

TEST_CASE("growth: to repair one lost start, nobody looks at the thousands that all have") {
  ClusterOptions options;
  SUBCASE("pubsub") {}
  SUBCASE("gossip") { options.config.synchronization.name = "gossip"; }
  Phases many(8'000, options);
  many.start();
  auto& cluster = many.cluster();
  const auto served = [&] {
    std::uint64_t sum = 0;
    for (const auto* name : {"a", "b", "c"}) sum += cluster.node(name).meters().served;
    return sum;
  };
  const auto before = served();
  cluster.faults().pub_loss = 1;
  cluster.start("a", {{.id = "late", .type = "counter"}});
  cluster.run_for(300ms);
  cluster.faults().pub_loss = 0;
  many.comes_to_rest(8'001);
  CHECK(served() - before >= 2);
  CHECK(served() - before < 20);
}

TEST_CASE("growth: a node that missed the stop of thousands catches up in slices, on a network that loses") {
  ClusterOptions options;
  SUBCASE("pubsub") {}
  SUBCASE("gossip") { options.config.synchronization.name = "gossip"; }
  Phases many(8'000, options);
  many.start();
  auto& cluster = many.cluster();
  cluster.split({"a", "b"}, {"c"});
  cluster.run_for(15s);
  const auto& stop = cluster.stop("a", protocol::event::Select::prefix, {"x"});
  REQUIRE(cluster.run_until([&] { return stop.done(); }, 20s));
  cluster.run_for(15s);
  cluster.faults().loss = cluster.faults().pub_loss = 0.05;
  cluster.heal_all();
  const auto& registry = cluster.node("c").registry();
  REQUIRE(cluster.run_until([&] { return registry.size() < 8'000; }, 60s));
  CHECK_FALSE(registry.empty());
  many.comes_to_rest(0);
}

TEST_CASE("growth: thousands of static children are not told again to repair one lost start") {
  ClusterOptions options;
  options.config.static_children = declared(1);
  Phases many(0, options);
  auto& cluster = many.cluster();
  const auto served = [&] {
    std::uint64_t sum = 0;
    for (const auto* node : {"a", "b", "c"}) sum += cluster.node(node).meters().served;
    return sum;
  };
  many.comes_to_rest(kDeclared);
  const auto before = served();
  cluster.faults().pub_loss = 1;
  cluster.start("a", {{.id = "late", .type = "counter"}});
  cluster.run_for(300ms);
  cluster.faults().pub_loss = 0;
  many.comes_to_rest(kDeclared + 1);
  CHECK(served() - before < 20);
}

TEST_CASE("growth: thousands of static children whose file has changed all start anew, once") {
  ClusterOptions options;
  options.config.static_children = declared(1);
  bool follow = false;
  SUBCASE("by apply, again and again") {}
  SUBCASE("with follow_files") { follow = true; }
  Phases many(0, options);
  auto& cluster = many.cluster();
  many.comes_to_rest(kDeclared);
  cluster.faults().loss = cluster.faults().pub_loss = 0.02;
  for (const auto* name : {"c", "b", "a"}) {
    cluster.crash(name);
    cluster.add_node(name, {"a", "b"}, {}, [&](HubConfig& config) {
      config.static_children = declared(2);
      config.follow_files = follow;
    });
    many.comes_to_rest(kDeclared);
  }
  auto& first = cluster.node("a");
  CHECK(first.meters().now.statics_differ == (follow ? 0 : kDeclared));
  for (int again = 0; again < 50 && !follow; ++again, cluster.run_for(200us))
    cluster.operate("a", protocol::event::OperatorAction::apply_files);
  cluster.run_for(5s);
  many.comes_to_rest(kDeclared);
  CHECK(first.meters().now.statics_differ == 0);
}

TEST_CASE("growth: a node without static children hears of thousands in pieces, and ends none of them") {
  ClusterOptions options;
  options.config.static_children = declared(1);
  options.config.follow_files = true;
  Phases many(0, options);
  auto& cluster = many.cluster();
  many.comes_to_rest(kDeclared);
  struct Watch final : ClusterObserver {
    void on_effect(const SimNode& /*node*/, const protocol::Effect& effect) override {
      const auto* stop = get_if<protocol::effect::StopWorker>(&effect);
      ended += stop != nullptr && stop->reason == StopReason::user ? 1 : 0;
    }
    int ended = 0;
  } watch;
  cluster.observe(watch);
  cluster.faults().loss = 0.1;
  cluster.crash("a");
  cluster.add_node("a", {"b"}, {}, [](HubConfig& config) { config.static_children.clear(); });
  many.comes_to_rest(kDeclared);
  CHECK(watch.ended == 0);
}

}  // namespace growth_test
