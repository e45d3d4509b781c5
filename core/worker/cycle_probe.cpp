#include "core/worker/cycle_probe.hpp"

#include <algorithm>

namespace processhub::runtime {

ProbeStep next_step(const CycleProbe& probe, const CycleHop& self) {
  constexpr std::size_t kLongestCycle = 256;
  const auto& path = probe.path;
  if (path.empty()) return ProbeStep::drop;
  if (path.front().child != self.child) {
    const bool seen = std::ranges::find(path, self.child, &CycleHop::child) != path.end();
    return seen || path.size() >= kLongestCycle ? ProbeStep::drop : ProbeStep::pass_on;
  }
  const auto goes_first = [&](const CycleHop& hop) { return hop.holds_call && hop.child < self.child; };
  return self.holds_call && std::ranges::none_of(path, goes_first) ? ProbeStep::refuse_call : ProbeStep::drop;
}

std::string describe_cycle(const std::vector<CycleHop>& path) {
  std::string text;
  for (const auto& hop : path) text += hop.child + " (" + hop.handler + ") -> ";
  return text + path.front().child;
}

}  // namespace processhub::runtime
