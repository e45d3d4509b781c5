#include "core/protocol/membership/offer_table.hpp"

#include <algorithm>
#include <utility>

namespace processhub::protocol {

TypeOffers OfferTable::of(const HubView& view) const {
  TypeOffers out;
  for (const auto& member : view.members)
    out.add(member.id, member.id == self_.id ? self_.types : members_.all().at(member.id).record.types);
  for (const auto node : without_store()) out.lose_store(node);
  for (const auto& one : withdrawn_types()) out.withdraw(one);
  return out;
}

/// If no member has a working host for a type, its children wait where they are. They also do beside a
/// node of release 0.2, which knows no withdrawals and would choose other owners.
std::vector<WithdrawnType> OfferTable::withdrawn_types() const {
  const auto is_served = [this](std::uint64_t type) {
    const auto serves = [type](const MemberRecord& r) {
      return r.status == MemberStatus::synced && (!r.types || offers(r.types, type)) &&
             !std::ranges::binary_search(r.unready, type);
    };
    return serves(self_) || std::any_of(members_.all().begin(), members_.all().end(), [&](const auto& m) {
             return is_up(m.second) && serves(m.second.record);
           });
  };
  std::vector<WithdrawnType> out;
  const auto add = [&](const MemberRecord& r) {
    for (const auto type : r.unready)
      if (is_served(type)) out.emplace_back(r.id, type);
  };
  add(self_);
  for (const auto& [id, m] : members_.all())
    if (is_up(m)) add(m.record);
  const auto is_older = [](const auto& m) {
    const auto& types = m.second.record.types;  // null: it offers everything
    return is_up(m.second) && types && !knows_keys_and_views(types);
  };
  if (!out.empty() && std::any_of(members_.all().begin(), members_.all().end(), is_older)) out.clear();
  return out;
}

std::uint64_t OfferTable::withdrawn_digest() const {
  std::uint64_t sum = 0;
  for (const auto& [node, type] : withdrawn_) sum += node.hash() * (type | 1U);
  return sum;
}

/// A store that nobody reaches is lost to nobody: its children wait where they are.
std::vector<NodeId> OfferTable::without_store() const {
  bool others = self_.store == StoreReach::steady;
  std::vector<NodeId> lost;
  if (self_.store == StoreReach::lost) lost.push_back(self_.id);
  for (const auto& [id, m] : members_.all()) {
    if (!is_up(m)) continue;
    others = others || m.record.store == StoreReach::steady;
    if (m.record.store == StoreReach::lost) lost.push_back(id);
  }
  if (!others) lost.clear();
  return lost;
}

bool OfferTable::refresh() {
  const auto stores_before = std::exchange(without_store_, without_store());
  const auto types_before = std::exchange(withdrawn_, withdrawn_types());
  return without_store_ != stores_before || withdrawn_ != types_before;
}

}  // namespace processhub::protocol
