// When the view changes, the owners of a child are compared with those who came since, and with nobody else;
// all nodes are looked at for the children of one that is gone. What comes out is what all nodes give.
#include <doctest/doctest.h>

#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash.hpp"
#include "processhub/testing.hpp"
#include "strategies/builtin.hpp"
#include "tools/hub-sim/scenario/scenario.hpp"

namespace owner_search_test {

namespace {

namespace ph = processhub;

constexpr std::size_t kChildren = 300;

/// What the hub of one node has asked its distribution.
struct Asked {
  std::size_t views = 0;
  std::size_t for_all = 0;  ///< children for which all nodes were looked at
  std::size_t nodes = 0;    ///< that were compared otherwise, summed over the children
};
using AskedBy = std::map<std::string, Asked, std::less<>>;

class Counting : public ph::Distribution {
 public:
  explicit Counting(std::shared_ptr<AskedBy> asked)
      : asked_(std::move(asked)), counted_(std::move(ph::make_rendezvous({}).value())) {}
  std::string_view name() const override { return "counting"; }
  void prepare(const ph::HubView& view) override {
    mine_ = &(*asked_)[std::string(view.self.name())];
    ++mine_->views;
    counted_->prepare(view);
  }
  void owners(const ph::ChildKey& child, std::size_t replicas, std::vector<ph::NodeId>& out) const override {
    ++mine_->for_all;
    counted_->owners(child, replicas, out);
  }
  bool best_of(const ph::ChildKey& child, std::size_t count, std::vector<ph::NodeId>& nodes) const override {
    mine_->nodes += nodes.size();
    return counted_->best_of(child, count, nodes);
  }

 private:
  std::shared_ptr<AskedBy> asked_;
  Asked* mine_ = nullptr;
  std::unique_ptr<ph::Distribution> counted_;
};

ph::StrategyCatalog counting(const std::shared_ptr<AskedBy>& asked, const std::string& name = "counting") {
  ph::StrategyCatalog out;
  out.add_distribution(name,
                       [asked](const ph::StrategyOptions&) -> ph::Result<std::unique_ptr<ph::Distribution>> {
                         return std::unique_ptr<ph::Distribution>(std::make_unique<Counting>(asked));
                       });
  return out;
}

class Placed : public ph::Worker {};

/// Eight nodes that differ in weight, zone and role; a third of the children needs the role.
struct Mixed {
  explicit Mixed(std::size_t copies, bool zones, std::uint64_t seed = 3)
      : copies(copies), zones(zones), cluster(options(copies, seed, asked)) {
    for (int i = 0; i < 8; ++i) add(i);
    REQUIRE(cluster.settle());
    std::vector<ph::ChildSpec> specs(kChildren);
    for (std::size_t i = 0; i < kChildren; ++i) {
      specs[i].id = "x" + std::to_string(i);
      specs[i].type = "placed";
      if (i % 3 == 0) specs[i].requires_role = "disk";
    }
    REQUIRE(cluster.start("node-0", specs));
    REQUIRE(cluster.settle());
  }
  static ph::testing::ClusterOptions options(std::size_t copies, std::uint64_t seed,
                                             const std::shared_ptr<AskedBy>& asked) {
    ph::testing::ClusterOptions out;
    out.seed = seed;
    out.trace_lines = 0;
    out.types.add<Placed>("placed");
    out.strategies = counting(asked);
    out.config.distribution.name = "counting";
    if (copies > 1)
      out.config.redundancy = {"replication",
                               {{"factor", std::to_string(copies)}, {"model", "active_passive"}}};
    return out;
  }
  void add(int number) {
    cluster.add_node("node-" + std::to_string(number), [&](ph::HubConfig& config) {
      config.weight = 0.5 + number % 4;
      if (number % 2 == 0) config.roles = {"disk"};
      if (zones) config.zone = "zone-" + std::to_string(number % 3);
    });
  }
  std::size_t owned_by(const std::string& node) const {
    std::size_t count = 0;
    for (std::size_t i = 0; i < kChildren; ++i) {
      const auto owners = cluster.owners_of("x" + std::to_string(i));
      count += static_cast<std::size_t>(std::count(owners.begin(), owners.end(), node));
    }
    return count;
  }

  std::shared_ptr<AskedBy> asked = std::make_shared<AskedBy>();
  std::size_t copies;
  bool zones;
  ph::testing::Cluster cluster;
};

}  // namespace

TEST_CASE("a join compares the owners of each child with the newcomer only, a death looks for heirs only") {
  for (const std::size_t copies : {1, 2, 3}) {
    for (const bool zones : {false, true}) {
      CAPTURE(copies);
      CAPTURE(zones);
      Mixed mixed(copies, zones);
      for (auto& [node, asked] : *mixed.asked) asked = {};
      mixed.add(8);
      REQUIRE(mixed.cluster.settle());
      for (int i = 0; i < 8; ++i) {
        const auto& asked = mixed.asked->at("node-" + std::to_string(i));
        CHECK(asked.for_all == 0);
        CHECK(asked.nodes >= kChildren * copies);
        // The newcomer is announced first, and may own something later: the view changes twice.
        CHECK(asked.views <= 2);
        CHECK(asked.nodes <= kChildren * (copies + 1) * asked.views);
      }

      const auto orphans = mixed.owned_by("node-3");
      REQUIRE(orphans > 0);
      for (auto& [node, asked] : *mixed.asked) asked = {};
      mixed.cluster.crash("node-3");
      REQUIRE(mixed.cluster.settle());
      for (const auto& node : mixed.cluster.up_nodes("node-0"))
        CHECK(mixed.asked->at(node).for_all == orphans);
    }
  }
}

// The checks of settle() compare what runs with the owners as all nodes give them.
TEST_CASE("owners that were only compared with newcomers are those that all nodes give") {
  for (const std::size_t copies : {1, 2, 3}) {
    for (const bool zones : {false, true}) {
      CAPTURE(copies);
      CAPTURE(zones);
      Mixed mixed(copies, zones, 10 + copies);
      auto& cluster = mixed.cluster;
      std::mt19937 random(static_cast<unsigned>(copies));
      for (int round = 0; round < 6; ++round) {
        // Up to three changes at once, so that a view changes while owners are still being found.
        for (auto changes = random() % 3 + 1; changes > 0; --changes) {
          const auto node = "node-" + std::to_string(random() % 7 + 1);
          cluster.runs(node) ? cluster.crash(node) : cluster.restart(node);
          cluster.run_for(std::chrono::microseconds(random() % 3'000));
        }
        REQUIRE(cluster.settle());
        for (std::size_t i = 0; i < kChildren; ++i) {
          const auto id = "x" + std::to_string(i);
          const auto known = cluster.lookup("node-0", id);
          REQUIRE(known);
          REQUIRE(known->active() != nullptr);
          REQUIRE(known->active()->ref.node.name() == cluster.owner_of(id));
        }
      }
    }
  }
}

TEST_CASE("children of a type that some nodes have are compared with newcomers that have it") {
  const auto asked = std::make_shared<AskedBy>();
  // In place of the built-in one, which those that check ask.
  ph::sim::Scenario scenario(ph::sim::hub_core_factory(counting(asked, "rendezvous")));
  scenario.run(
      "types counter\nnodes a b\ntypes counter slow\nnode c seeds a\nrun 3s\n"
      "start x1..x20 type slow on a\nrun 1s\n");
  for (auto& [node, counted] : *asked) counted = {};
  scenario.run("node d seeds a\nrun 3s\ntypes counter\nnode e seeds a\nrun 3s\n");
  CHECK(asked->at("a").nodes > 0);
  CHECK(asked->at("a").for_all == 0);

  ph::HubView view;
  for (const auto* name : {"c", "d"}) view.members.push_back({ph::NodeId::of(name, 1), 1.0, {}, {}});
  const auto both = ph::make_rendezvous({}).value();
  both->prepare(view);
  std::map<std::string, std::string> expected;
  for (int i = 1; i <= 20; ++i) {
    const auto id = "x" + std::to_string(i);
    std::vector<ph::NodeId> owners;
    both->owners({id, ph::hash64(id)}, 1, owners);
    expected[std::string(owners.at(0).name())] += " " + id;
  }
  CHECK(scenario.run("show children on a\n") ==
        "children as a sees them: 20\n  c/1:" + expected["c"] + "\n  d/1:" + expected["d"] + "\n");
}

}  // namespace owner_search_test
