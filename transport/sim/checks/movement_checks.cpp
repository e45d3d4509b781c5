#include "transport/sim/checks/final_checks.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "transport/sim/engine/sim_describe.hpp"

namespace processhub::sim {
namespace {

/// Some clusters may move more: those that level load, and copies that are spread over zones anew.
bool moves_more(const SimCluster& cluster) {
  const auto& distribution = cluster.config().distribution;
  const auto rebalance = distribution.options.find("rebalance");
  if (rebalance != distribution.options.end() && rebalance->second == "true") return true;
  const auto running = cluster.running_nodes();
  return cluster.config().redundancy.name != "singularity" &&
         std::any_of(running.begin(), running.end(), [](const auto* n) { return !n->config().zone.empty(); });
}

}  // namespace

std::optional<Violation> moved_without_need(SimCluster& cluster, QuietChecks& quiet, Duration limit) {
  const auto running = cluster.running_nodes();
  if (running.empty() || running.front()->cluster().partitioned || moves_more(cluster)) return {};
  std::vector<std::string> seeds;
  for (const auto* node : running) seeds.push_back(cluster.network().name(node->host()));
  std::set<std::pair<Uid, NodeId>> durable_actives;
  for (const auto& [id, record] : running.front()->registry())
    for (const auto& i : record->instances)
      if (record->spec->spec.kind->durable && i.role == Role::active)
        durable_actives.emplace(record->spec->uid, i.ref.node);
  // A temporary child counts as at rest while its instances still wait for a lease to end.
  const bool has_copies = cluster.config().redundancy.name != "singularity";
  std::set<std::string> may_wait;
  for (const auto& [id, record] : running.front()->registry())
    if (record->spec->spec.kind->restart == Restart::temporary && (has_copies || record->instances.empty()))
      may_wait.insert(id);
  const auto before = cluster.workers().activations.size();
  const auto newcomer = cluster.add_node("newcomer", seeds).id();
  if (!quiet.settle(limit, Duration(0))) return {};  // told already
  const auto& all = cluster.workers().activations;
  for (auto at = before; at < all.size(); ++at) {
    const bool moved = all[at].reason == StartReason::move || all[at].reason == StartReason::takeover;
    if (!moved || all[at].node == newcomer || may_wait.contains(all[at].id)) continue;
    // A durable child changes its role with a new worker.
    if (all[at].role == Role::passive && durable_actives.contains({all[at].uid, all[at].node})) continue;
    return Violation{cluster.now(), "I9",
                     fmt::format("{} was started on {} because {} joined", all[at].id, all[at].node.str(),
                                 newcomer.str())};
  }
  return {};
}

}  // namespace processhub::sim
