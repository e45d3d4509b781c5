#include "tools/hubd/health.hpp"

#include <algorithm>

#include "core/base/text/strings.hpp"
#include "core/runtime/workers/replaced_threads.hpp"
#include "processhub/metrics.hpp"

namespace processhub::hubd {
namespace {

bool leaves(const Hub& hub) {
  const auto nodes = hub.nodes();
  const auto self =
      std::find_if(nodes.begin(), nodes.end(), [&](const auto& n) { return n.id == hub.node(); });
  return self == nodes.end() || self->state == NodeState::leaving || self->state == NodeState::left;
}

std::string why_not_ready(const Hub& hub) {
  if (!hub.termination_reason().empty()) return "has ended";
  if (!hub.status().joined) return "joins its cluster";
  if (leaves(hub)) return "gives its children away";
  if (hub.is_partitioned()) return "has no quorum";
  if (hub.nodes().size() == 1 && hub.metrics().value("processhub_alone") > 0)
    return "runs alone: none of its seeds has led to another node";
  return {};
}

std::string named(const Hub& hub) { return "hub '" + hub.hub_id() + "'"; }

}  // namespace

/// A lock that nobody has cannot be ended: the hub says so, at once, whatever waits in its queue.
Pulse::Pulse(std::vector<Hub>& hubs) {
  for (auto& hub : hubs) answers_.push_back(hub.unlock(0));
}

bool Pulse::answered(std::chrono::milliseconds time) const {
  const auto until = std::chrono::steady_clock::now() + time;
  return std::all_of(answers_.begin(), answers_.end(), [&](const auto& answer) {
    const auto left = std::max(until - std::chrono::steady_clock::now(), std::chrono::nanoseconds(0));
    const auto said = answer.wait_for(left);
    return said &&
           said->error().code != ErrorCode::overloaded;  // that is said on behalf of a loop that is behind
  });
}

std::string why_not_live(std::vector<Hub>& hubs, std::chrono::milliseconds time) {
  if (!Pulse(hubs).answered(time)) return "a hub's loop does not answer";
  constexpr auto kMost = runtime::kMostReplacedThreads;
  for (const auto& hub : hubs)
    if (hub.metrics().value("processhub_pool_threads_replaced") >= kMost)
      return named(hub) + ": " + std::to_string(kMost) + " threads are held by handlers that do not return";
  return {};
}

bool have_joined(const std::vector<Hub>& hubs) {
  return std::all_of(hubs.begin(), hubs.end(), [](const Hub& hub) { return hub.status().joined; });
}

std::string why_not_ready(const std::vector<Hub>& hubs) {
  for (const auto& hub : hubs)
    if (const auto why = why_not_ready(hub); !why.empty()) return named(hub) + " " + why;
  return {};
}

std::string summary(const std::vector<Hub>& hubs) {
  return listed(hubs, [](const Hub& hub) {
    const auto status = hub.status();
    const auto why = why_not_ready(hub);
    return named(hub) + (why.empty() ? "" : " " + why) + ": nodes " + std::to_string(hub.nodes().size()) +
           ", children here " + std::to_string(status.children_local) + " of " +
           std::to_string(status.children_total);
  });
}

}  // namespace processhub::hubd
