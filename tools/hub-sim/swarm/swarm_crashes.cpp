#include "tools/hub-sim/swarm/swarm_crashes.hpp"

namespace processhub::sim {

SwarmCrashes::SwarmCrashes(Rng rng, bool planned) : rng_(rng) {
  here_ = rng_.chance(0.15) && !planned;
  file_ = rng_.chance(0.4);
}

void SwarmCrashes::change(Plan& plan) {
  for (const auto& option : plan.options) store_ = store_ || option.first == "store";
  if (file_) plan.options.emplace_back("crash_file", "simulated");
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

}  // namespace processhub::sim
