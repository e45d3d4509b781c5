#include "core/protocol/membership/member_table.hpp"

#include <algorithm>

#include "core/base/check.hpp"
#include "core/base/mutation.hpp"

namespace processhub::protocol {

Member* MemberTable::find(NodeId node) {
  const auto it = members_.find(node);
  return it == members_.end() ? nullptr : &it->second;
}

const Member* MemberTable::find(NodeId node) const {
  const auto it = members_.find(node);
  return it == members_.end() ? nullptr : &it->second;
}

Member& MemberTable::learn(const MemberRecord& record) {
  PH_CHECK(record.id && record.id != ctx_.self());
  auto [it, fresh] = members_.try_emplace(record.id);
  auto& m = it->second;
  by_hash_[record.id.hash()] = record.id;
  const auto has_default_name = m.record.has_default_name;  // ROLLS_WITH_0_5: it forwards records without
  if (fresh || record.status_version >= m.record.status_version) m.record = record;
  if (has_default_name) m.record.has_default_name = has_default_name;
  return m;
}

void MemberTable::forget(NodeId node) {
  // AgreedView could never subtract a member that is forgotten while it is counted.
  const auto* member = find(node);
  PH_CHECK(member != nullptr && member->share == 0 && !member->counted_view);
  by_hash_.erase(node.hash());
  members_.erase(node);
}

std::vector<NodeId> MemberTable::forget_superseded(const std::function<bool(NodeId)>& needed) {
  std::vector<NodeId> gone;
  for (const auto& [id, m] : members_)
    if (m.liveness == Liveness::left && superseded(id) && !needed(id)) gone.push_back(id);
  for (auto id : gone) forget(id);
  return gone;
}

bool MemberTable::is_up(NodeId node) const {
  if (node == ctx_.self()) return true;
  if (mutated(Mutation::accepts_earlier_life) && up_life_of(node) != nullptr) return true;
  const auto* member = find(node);
  return member != nullptr && protocol::is_up(*member);
}

bool MemberTable::said_leave(NodeId node) const {
  const auto* member = find(node);
  return member != nullptr && member->liveness == Liveness::left && !superseded(node);
}

bool MemberTable::has_left(NodeId node) const {
  if (node == ctx_.self()) return false;
  const auto* member = find(node);
  if (member != nullptr && member->liveness == Liveness::left) return true;
  return node.name() == ctx_.self().name() || superseded(node);
}

bool MemberTable::superseded(NodeId node) const {
  if (const auto* member = find(node); member != nullptr && (member->is_outlived || protocol::is_up(*member)))
    return member->is_outlived;
  for (auto next = members_.upper_bound(node); next != members_.end() && next->first.name() == node.name();
       ++next)
    if (!next->second.is_outlived) return true;
  return false;
}

const Member* MemberTable::up_life_of(NodeId node) const {
  auto it = members_.lower_bound(node);
  while (it != members_.begin() && std::prev(it)->first.name() == node.name()) --it;
  for (; it != members_.end() && it->first.name() == node.name(); ++it)
    if (protocol::is_up(it->second)) return &it->second;
  return nullptr;
}

NodeId MemberTable::up_at(const std::string& router) const {
  const auto met = std::find_if(members_.begin(), members_.end(), [&](const auto& m) {
    return m.second.record.router == router && is_up(m.first);
  });
  return met == members_.end() ? NodeId{} : met->first;
}

bool MemberTable::publishes(const std::string& pub) const {
  return std::any_of(members_.begin(), members_.end(),
                     [&](const auto& m) { return protocol::is_up(m.second) && m.second.record.pub == pub; });
}

std::vector<NodeId> MemberTable::up_peers() const {
  std::vector<NodeId> out;
  for (const auto& [id, m] : members_)
    if (protocol::is_up(m)) out.push_back(id);
  return out;
}

std::vector<NodeId> MemberTable::fresh_peers() const {
  constexpr Duration kFresh = std::chrono::seconds(2);
  std::vector<NodeId> out;
  for (const auto& [id, m] : members_)
    if (protocol::is_up(m) && ctx_.now - m.up_since < kFresh) out.push_back(id);
  return out;
}

std::optional<NodeId> MemberTable::find_hash(std::uint64_t node_hash) const {
  auto it = by_hash_.find(node_hash);
  if (it == by_hash_.end()) return std::nullopt;
  return it->second;
}

}  // namespace processhub::protocol
