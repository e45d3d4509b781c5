// The scenarios of the other families: every built-in strategy passes them, and mistakes are found and named.
#include <doctest/doctest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "processhub/testing.hpp"
#include "strategies/builtin.hpp"

namespace check_strategies_test {

namespace {

namespace ph = processhub;
using ph::testing::StrategyCase;
using ph::testing::Verdict;

/// The strategies of a kind, each with the options that it is checked with.
std::vector<StrategyCase> builtin(const std::string& kind) {
  const std::map<std::string, std::vector<ph::StrategyOptions>> options{
      {"replication",
       {{{"factor", "1"}},
        {{"factor", "3"}},
        {{"model", "active_passive"}},
        {{"factor", "cluster_size"}, {"model", "active_passive"}}}},
      {"hot_swap", {{}, {{"handover", "false"}}, {{"confirm_handover", "true"}, {"retention", "1s"}}}},
      {"static_quorum", {{{"quorum_size", "3"}}, {{"quorum_size", "4"}, {"startup_confirm", "false"}}}},
      {"majority_quorum", {{}, {{"initial_cluster_size", "5"}, {"track_max_size", "false"}}}}};
  std::vector<StrategyCase> out;
  for (const auto& row : ph::builtin_strategies().names()) {
    if (!row.starts_with(kind + "/")) continue;
    const auto name = row.substr(kind.size() + 1);
    const auto own = options.find(name);
    for (const auto& some : own == options.end() ? std::vector<ph::StrategyOptions>{{}} : own->second)
      out.push_back({{}, {name, some}});
  }
  REQUIRE(out.size() >= 2);
  return out;
}

void check_all(const std::string& kind, Verdict (*check)(const StrategyCase&)) {
  for (const auto& one : builtin(kind)) {
    CAPTURE(one.choice.name);
    CHECK(check(one));
  }
}

/// A strategy of the user's own under the name "mine", which takes no options.
template <class Kind, class Mine, class Add>
StrategyCase mine(Add add, Mine made) {
  StrategyCase out;
  (out.strategies.*add)("mine",
                        [made](const ph::StrategyOptions& options) -> ph::Result<std::unique_ptr<Kind>> {
                          if (auto known = ph::reject_unknown_options(options, {}); !known)
                            return known.error();
                          return std::unique_ptr<Kind>(std::make_unique<Mine>(made));
                        });
  out.choice.name = "mine";
  return out;
}

/// Right by itself: two instances, the first is active.
struct Pairs : ph::Redundancy {
  std::function<std::size_t(const ph::HubView&)> count = [](const ph::HubView&) { return std::size_t{2}; };
  std::function<ph::Role(std::size_t)> role = [](std::size_t place) {
    return place == 0 ? ph::Role::active : ph::Role::passive;
  };
  bool one = false;

  std::string_view name() const override { return "mine"; }
  std::size_t replicas(const ph::HubView& view) const override { return count(view); }
  ph::Role role_of(ph::NodeId node, const ph::ChildKey&,
                   const std::vector<ph::NodeId>& owners) const override {
    for (std::size_t i = 0; i < owners.size(); ++i)
      if (owners[i] == node) return role(i);
    return ph::Role::none;
  }
  bool singleton() const override { return one; }
};

std::string wrong(const Pairs& pairs) {
  return check_redundancy(mine<ph::Redundancy>(&ph::StrategyCatalog::add_redundancy, pairs)).str();
}

struct Moves : ph::Migration {
  ph::MovePlan how{};
  explicit Moves(ph::MovePlan plan) : how(plan) {}
  std::string_view name() const override { return "mine"; }
  ph::MovePlan plan() const override { return how; }
};

struct Quorum : ph::PartitionTolerance {
  std::function<std::size_t(const ph::QuorumView&)> how;
  ph::QuorumPlan what{};
  explicit Quorum(std::function<std::size_t(const ph::QuorumView&)> needed) : how(std::move(needed)) {}
  std::string_view name() const override { return "mine"; }
  ph::QuorumPlan plan() const override { return what; }
  std::size_t needed(const ph::QuorumView& view) const override { return how(view); }
};

std::string wrong(const Quorum& quorum) {
  return check_partition_tolerance(
             mine<ph::PartitionTolerance>(&ph::StrategyCatalog::add_partition_tolerance, quorum))
      .str();
}

}  // namespace

TEST_CASE("check_redundancy: every built-in strategy does what all must") {
  check_all("redundancy", ph::testing::check_redundancy);
}

TEST_CASE("check_migration: every built-in strategy does what all must") {
  check_all("migration", ph::testing::check_migration);
}

TEST_CASE("check_synchronization: every built-in strategy does what all must") {
  check_all("synchronization", ph::testing::check_synchronization);
}

TEST_CASE("check_partition_tolerance: every built-in strategy does what all must") {
  check_all("partition_tolerance", ph::testing::check_partition_tolerance);
}

TEST_CASE("check_redundancy: wrong numbers and roles are named") {
  CHECK(wrong(Pairs{}).empty());
  Pairs none;
  none.count = [](const ph::HubView&) { return std::size_t{0}; };
  CHECK(wrong(none) == "among node-1: replicas() is 0");
  Pairs odd;
  odd.count = [](const ph::HubView& view) { return view.self ? std::size_t{2} : std::size_t{1}; };
  CHECK(wrong(odd) == "among node-1: one node wants 1 replicas, another one 2");
  Pairs single;
  single.one = true;
  CHECK(wrong(single) == "among node-1: singleton() is true, and replicas() is 2");
  Pairs without;
  without.role = [](std::size_t place) { return place == 0 ? ph::Role::active : ph::Role::none; };
  CHECK(wrong(without) == "among node-1, node-2: node-1 is an owner, and has no role");
  Pairs idle;
  idle.role = [](std::size_t) { return ph::Role::passive; };
  CHECK(wrong(idle) == "among node-1: none of its owners is active");
  Pairs both;
  both.role = [](std::size_t) { return ph::Role::active; };
  CHECK(wrong(both) == "among node-1, node-2: one_active() is true, but 2 instances are active");
}

TEST_CASE("check_migration: a plan that cannot work is named") {
  const auto wrong = [](ph::MovePlan plan) {
    return check_migration(mine<ph::Migration>(&ph::StrategyCatalog::add_migration, Moves(plan))).str();
  };
  const auto second = std::chrono::seconds(1);
  CHECK(wrong({.hot = true, .data_wait = second, .timeout = second}).empty());
  CHECK(wrong({.hot = true, .timeout = second}) ==
        "plan(): hot, and data_wait is 0: no worker could save its state");
  CHECK(wrong({.hot = true, .data_wait = second}) ==
        "plan(): hot, and timeout is 0: no target could get ready");
}

TEST_CASE("check_partition_tolerance: a quorum that nobody can have, or that is not asked for, is named") {
  CHECK(wrong(Quorum([](const ph::QuorumView&) { return 3; })).empty());
  CHECK(wrong(Quorum([](const ph::QuorumView&) { return 6; })) == "all 5 nodes are there, and needed() is 6");
  Quorum without([](const ph::QuorumView&) { return 3; });
  without.what.lease = ph::Duration(0);
  CHECK(wrong(without) == "needed() is 3, and plan().lease is 0, which asks for no quorum");
}

TEST_CASE("check_synchronization: a factory that takes any option is named") {
  struct Quiet : ph::Synchronization {
    std::string_view name() const override { return "mine"; }
    ph::SyncPlan plan() const override { return {}; }
  };
  StrategyCase what;
  what.strategies.add_synchronization(
      "mine", [](const ph::StrategyOptions&) -> ph::Result<std::unique_ptr<ph::Synchronization>> {
        return std::unique_ptr<ph::Synchronization>(std::make_unique<Quiet>());
      });
  what.choice.name = "mine";
  CHECK(check_synchronization(what).str() ==
        "options: it takes 'no_such_option' without an error (reject_unknown_options)");
}

}  // namespace check_strategies_test
