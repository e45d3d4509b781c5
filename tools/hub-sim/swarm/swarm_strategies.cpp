#include "tools/hub-sim/swarm/swarm_strategies.hpp"

#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "strategies/builtin.hpp"

namespace processhub::sim {
namespace {

/// Three seeds of ten ask for a quorum.
void draw_quorum(Rng rng, Plan& plan) {
  if (!rng.chance(0.3)) return;
  const std::vector<std::string> names{"static_quorum", "dynamic_quorum", "majority_quorum"};
  const auto& name = rng.pick(names);
  const auto add = [&](const char* option, std::string value) {
    plan.options.emplace_back(std::string("partition_tolerance.") + option, std::move(value));
  };
  plan.options.emplace_back("partition_tolerance", name);
  // A long one goes on for longer than silence is noticed: only who waits for it does not run things twice.
  if (rng.chance(0.5)) add("quorum_lease", rng.chance(0.5) ? "1s" : "6s");
  if (name == "static_quorum") {
    add("quorum_size", std::to_string(2 + rng.below(3)));
    if (rng.chance(0.3)) add("startup_confirm", "false");
  } else if (name == "dynamic_quorum") {
    add("quorum_size", rng.pick(std::vector<std::string>{"51", "60", "80"}));
    add("threshold_time", rng.chance(0.5) ? "5s" : "30s");
  } else {
    add("initial_cluster_size", std::to_string(1 + rng.below(3)));
    if (rng.chance(0.2)) add("track_max_size", "false");
  }
}

struct OptionValues {
  const char* kind;
  const char* strategy;
  const char* option;
  double chance;  ///< that a seed has another value than the usual one
  std::vector<std::string> values;
};

// Times are short, so that what they guard happens within one run.
const std::vector<OptionValues>& option_values() {
  static const std::vector<OptionValues> all{
      {"distribution", "load_balancer", "max_history", 0.3, {"1", "5"}},
      {"distribution", "load_balancer", "decay", 0.3, {"0", "0.5", "1"}},
      {"distribution", "load_balancer", "cpu_weight", 0.3, {"0", "20"}},
      {"distribution", "load_balancer", "children_weight", 0.3, {"0", "20"}},
      {"distribution", "load_balancer", "hysteresis", 0.3, {"0", "1"}},
      {"distribution", "load_balancer", "max_share", 0.3, {"0.05", "0.5", "1"}},
      {"migration", "hot_swap", "handover", 0.1, {"false"}},
      {"migration", "hot_swap", "retention", 0.3, {"300ms", "3s"}},
      {"migration", "hot_swap", "confirm_handover", 0.3, {"true"}},
      {"migration", "hot_swap", "handover_data_wait", 0.3, {"100ms", "1s"}},
      {"migration", "hot_swap", "child_migration_timeout", 0.3, {"500ms", "2s"}},
      {"migration", "hot_swap", "fallback", 0.3, {"cold"}},
      {"partition_tolerance", "static_quorum", "trust_refused", 0.3, {"true"}},
      {"partition_tolerance", "dynamic_quorum", "trust_refused", 0.3, {"true"}},
      {"partition_tolerance", "majority_quorum", "trust_refused", 0.3, {"true"}},
      {"redundancy", "replication", "signal", 0.3, {"none", "active", "passive"}},
      {"synchronization", "gossip", "recipients", 0.3, {"1", "2", "10"}},
      {"synchronization", "gossip", "publications", 0.3, {"100", "1000000"}}};
  return all;
}

bool has(const Plan& plan, const OptionValues& row) {
  for (const auto& [name, value] : plan.options) {
    if (name == row.kind) return value == row.strategy;
  }
  return false;
}

}  // namespace

void draw_strategies(Rng& rng, Plan& plan) {
  std::map<std::string, std::vector<std::string>> kinds;
  for (const auto& row : builtin_strategies().names()) {
    const auto slash = row.find('/');
    kinds[row.substr(0, slash)].push_back(row.substr(slash + 1));
  }
  for (const auto& [kind, names] : kinds) {
    if (kind == "partition_tolerance") {
      draw_quorum(rng.fork(), plan);
      continue;
    }
    const auto& name = rng.pick(names);
    if (names.size() > 1) plan.options.emplace_back(kind, name);
    if (name == "replication") {
      const std::vector<std::string> factors{"1", "2", "2", "3", "4", "cluster_size"};
      plan.options.emplace_back("redundancy.factor", rng.pick(factors));
      plan.options.emplace_back("redundancy.model", rng.chance(0.7) ? "active_passive" : "active_active");
    }
    if (name == "load_balancer") {
      const std::vector<std::string> intervals{"300ms", "1s", "10s"};
      plan.options.emplace_back("distribution.push_interval", rng.pick(intervals));
      plan.options.emplace_back("distribution.rebalance", rng.chance(0.5) ? "true" : "false");
    }
  }
}

void draw_strategy_options(Rng& rng, Plan& plan) {
  for (const auto& row : option_values()) {
    if (has(plan, row) && rng.chance(row.chance))
      plan.options.emplace_back(fmt::format("{}.{}", row.kind, row.option), rng.pick(row.values));
  }
}

}  // namespace processhub::sim
