// What the process of a simulated node reads without asking its core: the registry, the cluster, and what the
// hook child_running told.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/protocol/registry/running_news.hpp"
#include "transport/sim/workers/sim_workers.hpp"

namespace processhub::sim {

class SimViews final : public NodeReader {
 public:
  using Registry = std::map<std::string, std::shared_ptr<const protocol::ChildRecord>>;

  void clear() { *this = {}; }
  /// The workers hear of each change when it can be read, before the next one.
  void take(std::vector<protocol::RegistryChange> changes, SimWorkers& workers);
  void take(std::optional<protocol::ClusterSnapshot> change);

  const Registry& registry() const { return registry_; }
  const std::map<std::string, hook::ChildRunning>& told_running() const { return told_; }
  bool ever_listed(const std::string& id) const { return listed_.contains(id); }
  const protocol::ClusterSnapshot& cluster() const override { return cluster_; }
  std::vector<NodeId> believed_up() const;
  /// The child's active instance if it runs; else null.
  const Instance* active_instance(const std::string& id) const;

  std::optional<ChildInfo> lookup(const std::string& id) const override;
  std::vector<ChildInfo> list(const std::function<bool(const protocol::ChildRecord&)>& fits) const override;

 private:
  Registry registry_{};
  protocol::RunningNews running_{};
  std::map<std::string, hook::ChildRunning> told_{};
  std::set<std::string> listed_{};
  protocol::ClusterSnapshot cluster_{};
};

}  // namespace processhub::sim
