#include "core/protocol/placement/instances.hpp"

#include <algorithm>

namespace processhub::protocol {

const Entry* Instances::other_lister() const {
  return child_.latest(
      [&](const Entry& e) { return e.node != self_ && e.listed() && membership_.is_up(e.node); });
}

const Entry* Instances::active_elsewhere() const {
  return child_.latest([&](const Entry& e) {
    return e.node != self_ && e.listed() && e.role == Role::active && membership_.is_up(e.node);
  });
}

bool Instances::run_elsewhere() const {
  return std::any_of(child_.entries().begin(), child_.entries().end(), [&](const Entry& e) {
    return e.node != self_ && e.state == InstanceState::running && membership_.is_up(e.node);
  });
}

bool Instances::all_owners_run() const {
  return std::all_of(child_.owners().begin(), child_.owners().end(), [&](NodeId owner) {
    const auto* e = child_.entry_of(owner);
    return e != nullptr && e->state == InstanceState::running;
  });
}

bool Instances::awaits_an_owner() const {
  return std::any_of(child_.owners().begin(), child_.owners().end(),
                     [&](NodeId owner) { return child_.entry_of(owner) == nullptr; });
}

bool Instances::first_unresolved() const {
  if (child_.highest_epoch() >= 2) return false;  // somebody has settled it before, or could not have gone on
  return std::any_of(child_.spec->first.begin(), child_.spec->first.end(), [&](NodeId f) {
    return f != self_ && membership_.is_up(f) && child_.entry_of(f) == nullptr;
  });
}

NodeId Instances::last_runner() const {
  const Entry* last = nullptr;
  for (const auto& e : child_.entries())
    if (e.node != self_ && (last == nullptr || last->epoch < e.epoch)) last = &e;
  return last != nullptr ? last->node : NodeId();
}

bool Instances::ran_here_last() const {
  const auto* mine = own();
  if (mine != nullptr && mine->state == InstanceState::failed) return true;  // shown here, wherever that was
  const auto* other = child_.entry_of(last_runner());
  return mine != nullptr && (other == nullptr || other->epoch < mine->epoch);
}

/// The last rows of a leaver may be missing. A node that has joined since has not seen it leave.
bool Instances::ended_with_node(const Entry& entry) const {
  const bool may_have_left =
      entry.state == InstanceState::moving && !membership_.members().contains(entry.node);
  return entry.listed() && is_lost(entry.node) && !may_have_left;
}

StartReason Instances::start_reason() const {
  if (ran_here_last())  // the target of its move may have gone
    return !own()->listed() && own()->reason == RunReason::move ? StartReason::move : StartReason::restart;
  const bool replaces_lost_replica =
      other_lister() != nullptr &&
      std::ranges::any_of(child_.entries(), [&](const Entry& e) { return ended_with_node(e); });
  return replaces_lost_replica || may_have_crashed() ? StartReason::takeover : StartReason::move;
}

/// A node can leave before it hears of a child that was assigned to it.
bool Instances::first_nodes_left() const {
  const auto& first = child_.spec->first;
  return !first.empty() && std::ranges::all_of(first, [&](NodeId f) { return membership_.said_leave(f); });
}

bool Instances::may_have_crashed() const {
  const auto is_active = [](const Entry& e) { return e.listed() && e.role != Role::passive; };
  if (std::ranges::any_of(child_.entries(),
                          [&](const Entry& e) { return is_active(e) && membership_.is_up(e.node); }))
    return false;
  const auto* last = child_.latest([](const Entry& e) { return e.role != Role::passive; });
  if (last == nullptr) return child_.entries().empty() && !first_nodes_left();
  return last->listed() && is_lost(last->node);
}

/// A node may have taken the child over and died before its row spread. The few nodes that it has asked need
/// not be the few that this node would ask. For a durable child the store refuses a lower generation.
bool Instances::lacks_witness() const {
  if (!child_.spec || child_.durable()) return false;
  const auto* last = child_.latest([](const Entry& e) { return e.role != Role::passive; });
  return last == nullptr || !membership_.is_up(last->node);
}

bool Instances::went_on_without(NodeId asker) const {
  const auto* mine = own();
  if (mine == nullptr || mine->listed()) return false;
  return std::any_of(child_.entries().begin(), child_.entries().end(), [&](const Entry& e) {
    return e.runs() && e.node != asker && mine->epoch < e.epoch && membership_.is_up(e.node);
  });
}

bool Instances::outlive(const Generation& generation) const {
  return std::any_of(child_.entries().begin(), child_.entries().end(),
                     [&](const Entry& e) { return e.node != self_ && generation < e.generation(); });
}

bool Instances::comes_from_leaver() const {
  const auto is_source = [&](const Entry& e) {
    return !child_.has_owner(e.node) && (e.listed() || e.reason == RunReason::move);
  };
  const auto* last = child_.latest(is_source);
  return std::ranges::any_of(child_.entries(), [&](const Entry& e) {
    return is_source(e) && (e.listed() ? membership_.is_up(e.node) : &e == last) &&
           membership_.is_leaving(e.node);
  });
}

bool Instances::temporary_lost() const {
  if (child_.spec->spec.kind->restart != Restart::temporary) return false;
  return std::none_of(child_.entries().begin(), child_.entries().end(),
                      [&](const Entry& e) { return !e.listed() && child_.ran_last(e); });
}

}  // namespace processhub::protocol
