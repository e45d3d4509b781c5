#include "transport/sim/checks/owner_oracle.hpp"

#include <algorithm>
#include <stdexcept>

#include "core/base/hash.hpp"
#include "core/protocol/placement/placement.hpp"
#include "strategies/builtin.hpp"

namespace processhub::sim {
namespace {

StrategySet build(const HubConfig& config, const StrategyCatalog& strategies) {
  auto catalog = builtin_strategies();
  catalog.add(strategies);
  auto set = catalog.build(config);
  if (!set) throw std::invalid_argument(set.error().message);
  return std::move(*set);
}

ChildKey key_of(const protocol::ChildRecord& record) {
  const auto& spec = record.spec->spec;
  auto key = protocol::key_of(spec.id, hash64(spec.id), *spec.kind);
  if (!record.changes) return key;
  key.explicit_node = record.changes->placement;
  key.placed = record.changes->placed;
  if (const auto& metadata = record.changes->metadata) key.metadata = &*metadata;
  return key;
}

}  // namespace

OwnerOracle::OwnerOracle(const HubConfig& config, const StrategyCatalog& strategies)
    : config_(config), catalog_(strategies), strategies_(build(config, strategies)) {}

void OwnerOracle::set_children(const Children& children) {
  strategies_.distribution = build(config_, catalog_).distribution;
  for (const auto& [id, record] : children)
    strategies_.distribution->note(key_of(*record), ChildEvent::added);
}

void OwnerOracle::set_members(const std::vector<OwnerNode>& members) {
  view_.members.clear();
  without_store_.clear();
  for (const auto& m : members)
    if (!m.has_store) without_store_.insert(m.id);
  for (const auto& m : members) view_.members.push_back({m.id, m.weight, m.zone, m.roles});
  std::sort(view_.members.begin(), view_.members.end(),
            [](const auto& a, const auto& b) { return a.id < b.id; });
  view_.up_count = members.size();
  zones_.prepare(view_);
  strategies_.distribution->prepare(view_);
}

std::vector<Role> OwnerOracle::roles(std::string_view id, const std::vector<NodeId>& owners) const {
  std::vector<Role> out;
  ChildKey key;
  key.id = id;
  key.id_hash = hash64(id);
  for (const auto owner : owners) out.push_back(strategies_.redundancy->role_of(owner, key, owners));
  return out;
}

std::vector<NodeId> OwnerOracle::owners(const ChildKey& key, const ChildSpec& kind, bool has_table) const {
  std::vector<NodeId> out;
  const auto& role = kind.requires_role;
  const auto replicas =
      kind.durable && (has_table || !one_active()) ? 1 : strategies_.redundancy->replicas(view_);
  const bool some =
      (replicas > 1 && zones_.matters()) || !role.empty() || (kind.durable && !without_store_.empty());
  strategies_.distribution->owners(key, some ? view_.members.size() : replicas, out);
  if (!some) return out;
  if (!role.empty()) std::erase_if(out, [&](NodeId node) { return !has_role(node, role); });
  if (kind.durable) std::erase_if(out, [&](NodeId node) { return without_store_.contains(node); });
  zones_.choose(out, replicas);
  return out;
}

std::vector<NodeId> OwnerOracle::owners(const protocol::ChildRecord& record, bool has_table) const {
  return owners(key_of(record), *record.spec->spec.kind, has_table);
}

std::vector<NodeId> OwnerOracle::owners(std::string_view id) const {
  return owners(protocol::key_of(id, hash64(id), {}), ChildSpec{}, false);
}

bool OwnerOracle::has_role(NodeId node, const std::string& role) const {
  return std::any_of(view_.members.begin(), view_.members.end(), [&](const MemberView& m) {
    return m.id == node && std::find(m.roles.begin(), m.roles.end(), role) != m.roles.end();
  });
}

}  // namespace processhub::sim
