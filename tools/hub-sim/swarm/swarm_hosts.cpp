#include "tools/hub-sim/swarm/swarm_hosts.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace processhub::sim {

SwarmHosts::SwarmHosts(Rng rng, bool planned, bool forced)
    : rng_(rng), planned_(planned), has_hosts_(rng_.chance(0.15) || forced) {}

void SwarmHosts::change(Plan& plan) {
  if (!has_hosts_) return;
  auto& faults = plan.faults.worker.host;
  faults.enabled = true;
  if (planned_) return;
  faults.pipe_break = rng_.pick(std::vector{0.0, 0.002, 0.01});
  faults.crash = rng_.pick(std::vector{0.0, 0.005, 0.02});
  if (rng_.chance(0.3)) faults.hang = 0.005;
  if (rng_.chance(0.3)) faults.garbage = 0.01;
  if (rng_.chance(0.3)) plan.faults.worker.passivate_after = Duration(200'000);
  plan.options.emplace_back("handler_deadline", "2s");
  if (rng_.chance(0.5)) plan.options.emplace_back("max_hosts", "5");  // two types, and three children
  plan.options.emplace_back("host_load_deadline", "3s");
  if (rng_.chance(0.4)) faults.start_failure = rng_.pick(std::vector{0.1, 0.6});
  if (rng_.chance(0.3)) faults.slow_start = 0.3;
  if (rng_.chance(0.6))
    plan.options.emplace_back("hosts_per_type",
                              rng_.pick(std::vector{"2", "counter=1,ledger=1", "counter=2,ledger=2"}));
}

void SwarmHosts::change_start(Words& words) {
  // Each step costs two switches of threads, so batches of hundreds stay out.
  const auto is_batch = [](const std::string& word) { return word.find("..") != std::string::npos; };
  if (has_hosts_ && std::ranges::none_of(words, is_batch) && rng_.chance(0.8))
    words.insert(words.begin() + 2, "hosted");
}

std::vector<Words> SwarmHosts::draw(const SimCluster& cluster, SwarmUsers& users) {
  if (!has_hosts_ || planned_ || !rng_.chance(0.5)) return {};
  const auto nodes = cluster.running_nodes();
  if (nodes.empty()) return {};
  const auto& at = rng_.pick(nodes)->name();
  return !users.children().empty() && rng_.chance(0.4) ? burst(at, users) : std::vector<Words>();
}

/// Messages that arrive together reach the host as one batch.
std::vector<Words> SwarmHosts::burst(const std::string& at, SwarmUsers& users) {
  std::vector<Words> out;
  const auto id = rng_.pick(users.children());
  for (auto left = 2 + rng_.below(6); left > 0; --left) {
    const auto number = fmt::format("#{}", users.next_message());
    out.push_back(rng_.chance(0.5) ? Words{"cast", at, id, "1", number}
                                   : Words{"call", at, id, "add", "1", number, "3s"});
    if (rng_.chance(0.03)) out.push_back({"crash_child", at, id});
  }
  return out;
}

}  // namespace processhub::sim
