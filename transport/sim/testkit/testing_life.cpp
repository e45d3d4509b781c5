#include "transport/sim/testkit/testing_life.hpp"

#include <fmt/format.h>

namespace processhub::testing {

std::string node_name(std::size_t n) { return fmt::format("node-{}", n + 1); }

HubView view_of(unsigned nodes) {
  HubView view;
  for (std::size_t n = 0; n < kNodes; ++n) {
    if ((nodes >> n & 1U) != 0) view.members.push_back({NodeId::of(node_name(n), 1), 1.0, {}, {}});
  }
  view.up_count = view.members.size();
  return view;
}

std::vector<ChildSpec> some_children() {
  std::vector<ChildSpec> out;
  for (std::size_t i = 0; i < 40; ++i)
    out.push_back({.id = fmt::format("shop-{}/child-{}", i % 8 + 1, i / 8 + 1)});
  return out;
}

ClusterLife::ClusterLife(LifeOptions options)
    : may_wait_(options.may_wait), children_(options.children), cluster_(cluster_options(options)) {
  for (auto& child : children_) child.type = Keeper::kType;
}

ClusterOptions ClusterLife::cluster_options(LifeOptions& options) {
  ClusterOptions out;
  out.seed = options.seed;
  out.types.add<Keeper>(Keeper::kType);
  out.strategies = std::move(options.strategies);
  out.config = std::move(options.config);
  out.faults = std::move(options.faults);
  out.trace_lines = 0;
  return out;
}

Problem ClusterLife::begin(std::size_t nodes) {
  std::vector<std::string> names;
  for (std::size_t n = 0; n < nodes; ++n) names.push_back(node_name(n));
  cluster_.add_nodes(names);
  if (const auto quiet = cluster_.settle(); !quiet) return quiet.str();
  if (auto wrong = start(names.front(), 0)) return wrong;
  if (auto wrong = start(names.back(), 1)) return wrong;
  return all_run("after the start");
}

Problem ClusterLife::run() {
  if (auto wrong = begin(3)) return wrong;
  cluster_.add_node(node_name(3));
  if (auto wrong = all_run("after node-4 joined")) return wrong;
  cluster_.crash(node_name(1));
  if (auto wrong = all_run("after node-2 crashed")) return wrong;
  if (const auto left = cluster_.leave(node_name(2)); !left)
    return "node-3 could not leave: " + left.error().message;
  if (auto wrong = all_run("after node-3 left")) return wrong;
  cluster_.restart(node_name(1));
  return all_run("after node-2 came back");
}

/// Every second child, from `first` on.
Problem ClusterLife::start(const std::string& node, std::size_t first) {
  std::vector<ChildSpec> some;
  for (auto i = first; i < children_.size(); i += 2) some.push_back(children_[i]);
  const auto started = cluster_.start(node, some);
  if (!started) return "start: " + started.error().message;
  return {};
}

Problem ClusterLife::all_run(const std::string& when) {
  if (const auto quiet = cluster_.settle(std::chrono::minutes(1)); !quiet) return when + ": " + quiet.str();
  for (const auto& child : children_) {
    if (!may_wait_ && cluster_.runs_on(child.id).empty())
      return when + ": " + child.id + " is not running on any node";
  }
  return {};
}

}  // namespace processhub::testing
