#include "tools/hub-sim/swarm/swarm_races.hpp"

#include <stdexcept>
#include <utility>

#include <fmt/format.h>

namespace processhub::sim {

namespace {

void play_step(SimCluster& cluster, const Burst& burst, char step) {
  const auto node = burst.node.name();
  const auto body = fmt::format("1 #{}", burst.number);
  const auto cast = [&] { cluster.cast(node, burst.id, "add", body); };
  const auto call = [&] { cluster.call(node, burst.id, "add", body, std::chrono::seconds(5)); };
  const auto nodes = cluster.running_nodes();
  switch (step) {
    case 'c':
      return cast();
    case 'k':
      return call();
    case 'C':
      return cluster.node(node).driver()->with_low_priority(cast);
    case 'K':
      return cluster.node(node).driver()->with_low_priority(call);
    case 't': {
      const TraceScope traced(processhub::Trace{.id = {1}, .span = {1}});
      return call();
    }
    case 'b':  // several instances may each handle it, and then it must have no number
      cluster.broadcast(node, burst.id, "add",
                        cluster.config().redundancy.name == "singularity" ? body : "1");
      return;
    case 'm':
    case 'M':
      cluster.migrate(node, burst.id,
                      step == 'm' ? std::string(node) : nodes[burst.number % nodes.size()]->name());
      return;
    default:
      cluster.cast(node, burst.id, "crash", {});
  }
}

}  // namespace

void play_burst(SimCluster& cluster, Burst burst) {
  if (burst.steps.find_first_not_of("ckCKtbmMx-") != std::string::npos)
    throw std::invalid_argument("the steps of a burst are letters of ckCKtbmMx-");
  for (; !burst.steps.empty(); ++burst.number) {
    const char step = burst.steps.front();
    burst.steps.erase(0, 1);
    if (step == '-')
      return cluster.node(burst.node.name()).driver()->during_turn([&cluster, burst] {
        play_burst(cluster, burst);
      });
    play_step(cluster, burst, step);
  }
}

std::vector<Words> SwarmRaces::draw(const SimCluster& cluster, SwarmUsers& users) {
  if (!has_races_ || !rng_.chance(0.4)) return {};
  const auto nodes = cluster.running_nodes();
  if (nodes.empty()) return {};
  const auto& node = *rng_.pick(nodes);
  if (!std::exchange(has_started_, true))
    return {{"start", node.name(), "raced-0//raced-0", "raced-1//raced-1", "raced-2//raced-2"}};
  const auto id = fmt::format("raced-{}", rng_.below(3));
  if (!planned_ && rng_.chance(0.2)) return visit_as_client(node.name(), id, users);
  return {burst(node, id, users)};
}

/// Mostly from the child's own node, which has the most paths.
Words SwarmRaces::burst(const SimNode& node, const std::string& id, SwarmUsers& users) {
  auto from = node.name();
  const auto child = node.registry().find(id);
  if (child != node.registry().end() && !child->second->instances.empty() && rng_.chance(0.7))
    from = child->second->instances.front().ref.node.name();
  constexpr std::string_view kUsual = "ccckkkCKtb-----";
  const std::string_view rare = planned_ ? "mM" : "mMx";
  const auto first = users.next_message();
  std::string steps;
  for (auto left = 3 + rng_.below(30); left > 0; --left, users.next_message()) {
    const auto choices = rng_.chance(0.03) ? rare : kUsual;
    steps += choices[rng_.below(choices.size())];
  }
  return {"burst", from, id, std::to_string(first), steps};
}

std::vector<Words> SwarmRaces::visit_as_client(const std::string& node, const std::string& id,
                                               SwarmUsers& users) {
  const auto client = fmt::format("visitor{}", client_);
  const auto number = [&] { return fmt::format("#{}", users.next_message()); };
  std::vector<Words> out{{"client", client, "knows", node},
                         {"publish", node, "news.local"},
                         {"subscribe", client, rng_.chance(0.5) ? "news.*" : "news.local"},
                         {"call", client, id, "add", "1", number(), "2s"},
                         {"cast", client, id, "1", number()}};
  if (rng_.chance(0.6)) return out;
  ++client_;
  out.push_back({"close", client});
  out.push_back({"call", client, id, "add", "1", number(), "2s"});
  return out;
}

}  // namespace processhub::sim
