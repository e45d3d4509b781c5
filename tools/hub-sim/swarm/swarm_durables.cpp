#include "tools/hub-sim/swarm/swarm_durables.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace processhub::sim {

SwarmDurables::SwarmDurables(Rng rng, double chance) : rng_(rng) { here_ = rng_.chance(chance); }

void SwarmDurables::change(Plan& plan) {
  const bool several = std::any_of(plan.options.begin(), plan.options.end(),
                                   [](const auto& option) { return option.second == "active_active"; });
  here_ = here_ && !several;
  if (!here_) return;
  plan.options.emplace_back("store", "simulated");
  if (rng_.chance(0.5)) plan.faults.store.loss = 0.05;
  if (rng_.chance(0.5)) plan.faults.store.repeat = 0.1;
  if (rng_.chance(0.3)) plan.faults.store.delay_max = Duration(50'000);
  if (rng_.chance(0.3)) plan.options.emplace_back("store_wait", "4s");  // shorter than a node may miss it
  if (rng_.chance(0.5)) plan.faults.store.late_copy = 0.2;
  if (rng_.chance(0.25)) plan.faults.store.call_memory = 1 + rng_.below(3);
  families_ = rng_.chance(0.3);
  if (plan.seed % 4 == 0) plan.faults.store.refusal = 0.02;
}

void SwarmDurables::change_boot(Words& words) {
  const auto declared = std::ranges::find(words, "static");
  if (!here_ || declared == words.end()) return;
  words.insert(declared + 2, {"and", "ledger"});
  of_file_ = true;
}

std::string SwarmDurables::ledger() {
  const auto number = rng_.below(of_file_ ? 5 : 4);
  return number == 4 ? "ledger-of-file" : "ledger-" + std::to_string(number);
}

/// All nodes end, and come back one after the other.
std::vector<Words> SwarmDurables::blackout(const SimCluster& cluster) {
  std::vector<Words> out;
  for (const auto* node : cluster.running_nodes()) out.push_back({"crash", node->name()});
  for (const auto* node : cluster.running_nodes()) out.push_back({"restart", node->name()});
  return out;
}

std::vector<Words> SwarmDurables::book(const std::string& at) {
  std::vector<Words> out;
  const auto id = ledger();
  for (auto left = 1 + rng_.below(5); left > 0; --left) {
    const auto timeout = rng_.between(Duration(500'000), Duration(8'000'000));
    const auto kind = rng_.below(100);
    out.push_back({kind < 4    ? "fail"
                   : kind < 12 ? "try"
                               : "book",
                   at, id, fmt::format("@{}", ++last_booking_), format_duration(timeout)});
  }
  return out;
}

std::vector<Words> SwarmDurables::draw(const SimCluster& cluster) {
  const auto nodes = cluster.running_nodes();
  if (!here_ || nodes.empty() || !rng_.chance(0.7)) return {};
  const auto& at = rng_.pick(nodes)->name();
  const auto what = rng_.below(100);
  if (what < 15) return {{"start", at, "ensure", ledger() + "/ledger/////durable"}};
  if (what < 18) return {{what == 15 ? "stop" : "erase", at, ledger()}};
  if (what < 19) return blackout(cluster);
  if (what < 22)
    return {{"lose_store", at, format_duration(rng_.between(Duration(100'000), Duration(6'000'000)))}};
  if (what < 24)
    return {{"lose_store", "all", format_duration(rng_.between(Duration(100'000), Duration(6'000'000)))}};
  if (what < 26) return {{"migrate", at, ledger(), rng_.pick(nodes)->name()}};
  if (what < 28) return {{"restart_child", at, ledger()}};
  if (what < 36 && families_)
    return {{"start", at, "ensure", fmt::format("page-{}/ledger////{}/durable", rng_.below(4), ledger())}};
  return book(at);
}

}  // namespace processhub::sim
