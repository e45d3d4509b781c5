#include "transport/sim/checks/final_checks.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace processhub::sim {
namespace {

bool releases(const Operation& op, const NativeCrash& crash) {
  if (op.kind == OpKind::restart) return op.ids.front() == crash.child;
  if (op.kind == OpKind::stop) return op.touches(crash.child);
  for (std::size_t i = 0; i < op.specs.size(); ++i)
    if (op.ids[i] == crash.child && op.specs[i] != crash.spec) return true;
  return false;
}

/// A request that has failed may still have taken effect, at any later time.
bool may_have_released(const Operation& op, const NativeCrash& first, const NativeCrash& second) {
  return releases(op, first) && op.issued <= second.at && !(op.ok() && op.completed < first.at);
}

}  // namespace

std::optional<Violation> crash_problem(const SimCluster& cluster, const NativeCrashes& crashes) {
  for (const auto& second : crashes.all()) {
    for (const auto& first : crashes.all()) {
      const auto informed = first.informed.find(second.node);
      if (first.child != second.child || informed == first.informed.end() || informed->second >= second.at)
        continue;
      if (std::ranges::any_of(cluster.operations(),
                              [&](const Operation& op) { return may_have_released(op, first, second); }))
        continue;
      return Violation{
          second.at, "I15",
          fmt::format("{} has crashed {}, and {} later {}, which knew of that", first.child, first.node.str(),
                      format_duration(second.at - first.at), second.node.str())};
    }
  }
  return {};
}

}  // namespace processhub::sim
