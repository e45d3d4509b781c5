#include "transport/sim/checks/host_checks.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace processhub::sim {

void check_hosted_worker_down(SimCluster& cluster, NodeId node, const protocol::event::WorkerDown& down) {
  const auto& activation = cluster.workers().activations[cluster.workers().find(node, down.serial)];
  const auto name = fmt::format("{} (worker {} of {})", activation.id, down.serial, node.str());
  const bool died_with_host = down.why.starts_with("its host ");
  if (down.is_bystander && activation.host == HostFate::alive)
    cluster.report("I27",
                   fmt::format("{} ended as a bystander, although its host did not die: {}", name, down.why));
  if (down.why.find("the host ") != std::string::npos)
    cluster.report("I27", fmt::format("{} is blamed for the start of its host: {}", name, down.why));
  if (!died_with_host) return;
  if (activation.host == HostFate::bystander && !(down.is_bystander && down.is_uncounted))
    cluster.report("I27", fmt::format("{} is blamed for a fault that it did not cause: {}", name, down.why));
  const auto number_of = [](const protocol::PostedMessage& message) {
    return message_number(message.content());
  };
  for (const auto number : activation.unbegun)
    if (std::ranges::count(down.leftovers, number, number_of) != 1)
      cluster.report("I26",
                     fmt::format("{} did not return message {}, which its host had not begun", name, number));
}

}  // namespace processhub::sim
