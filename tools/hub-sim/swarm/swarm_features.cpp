#include <fmt/format.h>

#include <algorithm>

#include "tools/hub-sim/swarm/swarm_features.hpp"

namespace processhub::sim {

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
