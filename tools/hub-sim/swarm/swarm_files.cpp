#include "tools/hub-sim/swarm/swarm_files.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace processhub::sim {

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
