#include "core/protocol/placement/rebalancer.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/protocol/placement/instances.hpp"

namespace processhub::protocol {

void Rebalancer::count(Child& child, bool counted) {
  if (!balancer_.on() || child.counted == counted) return;
  child.counted = counted;
  for (const auto owner : child.owners()) balancer_.owned(owner, counted ? 1 : -1);
}

bool Rebalancer::write_down(const Child& child, bool settled) {
  if (child.owners().empty() || child.owners()[0] != ctx_.self() || child.value->failed) return true;
  const auto placed = child.placed();
  const auto is_known = [&](NodeId owner) {
    return owner == child.value->placement || std::find(placed.begin(), placed.end(), owner) != placed.end();
  };
  if (std::all_of(child.owners().begin(), child.owners().end(), is_known)) return true;
  if (!settled || !Instances(child, ctx_.self(), membership_).all_owners_run()) return false;
  std::vector<NodeId> nodes;
  std::copy_if(placed.begin(), placed.end(), std::back_inserter(nodes),
               [&](NodeId node) { return !membership_.has_left(node); });
  for (const auto owner : child.owners())
    if (!is_known(owner)) nodes.push_back(owner);
  registry_sync_.set_value(child.uid, child.value->placed_at(std::move(nodes), ctx_.self()));
  return true;
}

void Rebalancer::rebalance() {
  std::vector<NodeLoad> loads;
  for (const auto& m : owners_.view().members)
    loads.push_back({m.id, m.weight, balancer_.busy(m.id), balancer_.children(m.id)});
  for (const auto& one : balancer_.rules().shifts(loads)) shift(one);
}

bool Rebalancer::may_shift(const Child& child, const LoadShift& shift) const {
  if (!child.spec || child.op != 0 || child.loses || child.value->failed || child.value->placement)
    return false;
  const auto* entry = child.entry_of(shift.from);
  return child.has_owner(shift.from) && !child.has_owner(shift.to) && entry != nullptr &&
         entry->state == InstanceState::running &&
         Instances(child, ctx_.self(), membership_).all_owners_run();
}

void Rebalancer::shift(const LoadShift& shift) {
  auto left = shift.count;
  std::vector<NodeId> owners;
  for (Slot s = 0; s < registry_.slot_end() && left > 0; ++s) {
    auto* child = registry_.at(s);
    if (child == nullptr || !may_shift(*child, shift)) continue;
    // As it would be: roles, types and zones may not allow it.
    std::vector<NodeId> wanted(child->owners().begin(), child->owners().end());
    std::replace(wanted.begin(), wanted.end(), shift.from, shift.to);
    auto key = key_of(*child);
    key.placed = wanted;
    owners.clear();
    owners_.find(key, *child->spec->spec.kind, owners);
    if (owners != wanted) continue;
    ctx_.note(LogPart::moves, LogLevel::info,
              "moves to " + shift.to.str() + ", which has more spare capacity", child->spec->spec.id);
    registry_sync_.set_value(child->uid, child->value->placed_at(std::move(wanted), ctx_.self()));
    --left;
  }
}

}  // namespace processhub::protocol
