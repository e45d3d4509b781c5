#include "tools/hub-sim/swarm/swarm_features.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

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
      {"migration", "cold_swap", "handover", 0.2, {"false"}},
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

SwarmClients::SwarmClients(Rng rng) : rng_(rng) { count_ = rng_.chance(0.4) ? 1 + rng_.below(3) : 0; }

std::vector<Words> SwarmClients::draw(SwarmUsers& users, const std::vector<std::string>& seeds) {
  if (count_ == 0 || users.children().empty() || seeds.empty() || !rng_.chance(0.5)) return {};
  if (here_ < count_) {
    Words words{"client", fmt::format("client{}", ++here_), "knows"};
    words.push_back(rng_.pick(seeds));
    words.push_back(rng_.pick(seeds));
    return {std::move(words)};
  }
  const auto name = fmt::format("client{}", 1 + rng_.below(count_));
  const auto id = rng_.pick(users.children());
  std::vector<Words> out;
  const auto messages = 1 + rng_.below(6);
  for (std::uint64_t i = 0; i < messages; ++i) {
    const auto number = fmt::format("#{}", users.next_message());
    if (rng_.chance(0.5)) {
      out.push_back({"cast", name, id, "1", number});
    } else {
      const auto timeout = rng_.between(Duration(50'000), Duration(5'000'000));
      out.push_back({"call", name, id, "add", "1", number, format_duration(timeout)});
    }
  }
  return out;
}

SwarmCrashes::SwarmCrashes(Rng rng, bool planned) : rng_(rng) {
  here_ = rng_.chance(0.15) && !planned;
  file_ = rng_.chance(0.4);
  registry_file_ = Rng(rng_).fork().chance(0.25);
}

void SwarmCrashes::change(Plan& plan) {
  for (const auto& option : plan.options) store_ = store_ || option.first == "store";
  if (file_) plan.options.emplace_back("crash_file", "simulated");
  if (registry_file_) plan.options.emplace_back("registry_file", "simulated");
}

std::vector<Words> SwarmCrashes::draw(const SimCluster& cluster, const SwarmUsers& users) {
  if (!here_ || !rng_.chance(0.3)) return {};
  for (const auto* node : cluster.nodes())
    if (node->life() == NodeLife::crashed && rng_.chance(0.5)) return {{"restart", node->name()}};
  const auto nodes = cluster.running_nodes();
  if (nodes.empty()) return {};
  const auto& at = rng_.pick(nodes)->name();
  const auto number = rng_.below(3);
  const auto id = "fragile-" + std::to_string(number);
  const auto what = rng_.below(100);
  if (what < 60) {
    const bool durable = store_ && number == 0;
    const auto* rest = durable       ? "/ledger/fragile////durable"
                       : number == 1 ? "//fragile/temporary"
                                     : "//fragile";
    return {{"start", at, "ensure", id + rest}};
  }
  if (what < 70) return {{"restart_child", at, id}};
  if (what < 80) return {{"stop", at, id}};
  if (what < 90 && store_) return {{"segv", at, "ledger-" + std::to_string(number), "5s"}};
  if (users.children().empty()) return {};
  return {{"segv", at, rng_.pick(users.children()), "5s"}};
}

SwarmFamilies::SwarmFamilies(Rng rng, bool planned) : rng_(rng) { here_ = rng_.chance(0.25) && !planned; }

void SwarmFamilies::change_start(Words& words, const SwarmUsers& users) {
  if (!here_ || users.children().empty()) return;
  for (auto word = words.begin() + 2; word != words.end(); ++word) {
    if (*word == "timeout") {
      ++word;
    } else if (*word != "rollback" && *word != "unchecked" && rng_.chance(0.5)) {
      const auto& parent = rng_.pick(users.children());
      if (word->substr(0, word->find('/')) == parent) continue;
      const auto slashes = std::count(word->begin(), word->end(), '/');
      word->append(static_cast<std::size_t>(5 - slashes), '/') += parent + (rng_.chance(0.5) ? "!" : "");
    }
  }
  if (rng_.chance(0.3)) words.insert(words.begin() + 2, "ensure");
}

SwarmFiles::SwarmFiles(Rng rng, bool planned, const Plan& plan) : rng_(rng) {
  const bool must_name_nodes = std::any_of(plan.options.begin(), plan.options.end(),
                                           [](const auto& option) { return option.second == "guided"; });
  here_ = rng_.chance(0.3) && !planned && !must_name_nodes;
}

void SwarmFiles::change_boot(Words& words) {
  if (!here_ || rng_.chance(0.2)) return;
  const auto declared = fmt::format("file1..file{}", 1 + rng_.below(5));
  words.insert(std::find(words.begin(), words.end(), "seeds"), {"static", declared});
}

}  // namespace processhub::sim
