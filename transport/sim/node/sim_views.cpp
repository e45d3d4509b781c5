#include "transport/sim/node/sim_views.hpp"

#include <algorithm>

#include "core/runtime/views/registry_view.hpp"

namespace processhub::sim {

void SimViews::take(std::vector<protocol::RegistryChange> changes, SimWorkers& workers) {
  const auto none = [](const std::string&) { return std::vector<Instance>(); };
  for (auto& news : running_.take(changes, none)) told_[news.id] = std::move(news);
  for (auto& change : changes) {
    if (change.record) {
      registry_[change.id] = std::make_shared<const protocol::ChildRecord>(std::move(*change.record));
      listed_.insert(change.id);
    } else {
      registry_.erase(change.id);
      told_.erase(change.id);
    }
    workers.child_changed(change.id);
  }
}

void SimViews::take(std::optional<protocol::ClusterSnapshot> change) {
  if (change) cluster_ = std::move(*change);
}

std::vector<NodeId> SimViews::believed_up() const {
  std::vector<NodeId> up;
  for (const auto& node : cluster_.nodes) {
    if (node.state != NodeState::down && node.state != NodeState::left) up.push_back(node.id);
  }
  std::sort(up.begin(), up.end());
  return up;
}

const Instance* SimViews::active_instance(const std::string& id) const {
  const auto known = registry_.find(id);
  if (known == registry_.end()) return nullptr;
  const auto& instances = known->second->instances;
  const auto active = std::find_if(instances.begin(), instances.end(), [](const Instance& i) {
    return i.state == InstanceState::running && i.role == Role::active;
  });
  return active == instances.end() ? nullptr : &*active;
}

std::optional<ChildInfo> SimViews::lookup(const std::string& id) const {
  const auto found = registry_.find(id);
  if (found == registry_.end()) return std::nullopt;
  return runtime::to_info(*found->second);
}

std::vector<ChildInfo> SimViews::list(const std::function<bool(const protocol::ChildRecord&)>& fits) const {
  std::vector<ChildInfo> out;
  for (const auto& [id, record] : registry_)
    if (fits(*record)) out.push_back(runtime::to_info(*record));
  return out;
}

}  // namespace processhub::sim
