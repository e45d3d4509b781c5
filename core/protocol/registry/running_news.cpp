#include "core/protocol/registry/running_news.hpp"

#include <span>

#include <algorithm>
#include <utility>

namespace processhub::protocol {
namespace {

Generation active(std::span<const Instance> instances) {
  const auto found = std::find_if(instances.begin(), instances.end(), [](const Instance& i) {
    return i.role == Role::active && i.state == InstanceState::running;
  });
  return found == instances.end() ? Generation() : found->generation;
}

}  // namespace

std::vector<hook::ChildRunning> RunningNews::take(const std::vector<RegistryChange>& changes,
                                                  const Known& known) {
  std::vector<hook::ChildRunning> out;
  for (const auto& change : changes) {
    if (!change.record) {
      told_.erase(change.id);
      continue;
    }
    const auto now = active(change.record->instances);
    if (now == Generation()) continue;
    auto [told, fresh] = told_.try_emplace(change.id);
    if (fresh) told->second = active(known(change.id));
    if (std::exchange(told->second, now) != now)
      out.push_back({change.id, now.node, now, change.record->reason});
  }
  return out;
}

}  // namespace processhub::protocol
