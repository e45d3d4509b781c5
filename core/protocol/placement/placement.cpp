#include "core/protocol/placement/placement.hpp"

#include <algorithm>

namespace processhub::protocol {

/// Where that changes the owners of others, all are asked for again, once for all that came in this turn.
void Placement::feed(const Child& child, ChildEvent event) {
  if (!child.is_entity() && owners_.note(child, event)) on_view_changed();
}

Placement::Placement(Context& context, Registry& registry, Links& links, Membership& membership,
                     RegistrySync& registry_sync, Supervisor& supervisor, const Quorum& quorum,
                     Handover& handover, Balancer& balancer, OwnerSelector& owners, StrategySet& strategies,
                     PlacementEvents& events)
    : ctx_(context),
      registry_(registry),
      links_(links),
      membership_(membership),
      registry_sync_(registry_sync),
      supervisor_(supervisor),
      handover_(handover),
      owners_(owners),
      events_(events),
      moves_(context, links),
      roles_(context, membership, supervisor, handover, moves_, strategies),
      deferrals_(context),
      conflicts_(context, registry, links, membership, supervisor, handover),
      table_check_(membership, registry_sync),
      reservations_(context, registry, links, membership, *this),
      rebalancer_(context, registry, membership, registry_sync, balancer, owners),
      search_(context, registry, owners, rebalancer_),
      facts_(context, registry, links, membership, registry_sync, supervisor, quorum, handover, owners,
             roles_, reservations_, search_, deferrals_, table_check_, events) {
  supervisor_.tell_roles(roles_.strategy().signals());
  supervisor_.tell_saves(!roles_.strategy().singleton());
}

// -- the view and the queue

void Placement::on_view_changed() {
  facts_.partitions().on_view_changed();
  if (search_.restart()) events_.on_redistribution_begin();
}

void Placement::on_new_distribution() {
  for (Slot s = 0; s < registry_.slot_end(); ++s) {
    auto* child = registry_.at(s);
    if (child == nullptr || !child->spec) continue;
    feed(*child, ChildEvent::added);
    rebalancer_.recount(*child);
  }
}

void Placement::on_strategies_changed() {
  roles_.on_strategy_changed();
  supervisor_.tell_roles(roles_.strategy().signals());
  supervisor_.tell_saves(!roles_.strategy().singleton());
  owners_.on_strategies_changed();
  on_view_changed();
}

bool Placement::look() {
  if (!search_.look(membership_.agreed())) return false;
  owners_.set_view(membership_.eligible_view());
  roles_.set_replicas(owners_.replicas());
  handover_.set_instances(roles_.replicated(), roles_.strategy().one_active());
  return true;
}

void Placement::recompute(Child& child) {
  const bool placed_anew = child.placed_anew;
  child.placed_anew = false;
  if (!child.spec) return;
  if (child.is_entity()) return queue_.push(child);
  if (placed_anew) feed(child, ChildEvent::changed);
  if (search_.renew(child, placed_anew)) enqueue(child);
}

void Placement::on_owners_found() {
  facts_.on_new_view();
  owners_.on_all_found();
  events_.on_redistribution_end();
  recheck();
}

void Placement::on_spec_added(Child& child) {
  feed(child, ChildEvent::added);
  recompute(child);
  enqueue(child);
}

void Placement::enqueue(Child& child) {
  if (!child.spec) rebalancer_.count(child, false);
  if (!child.spec) moves_.hold_up(child, false);
  if (child.placed_anew) recompute(child);
  queue_.push(child);
}

void Placement::recheck() {
  queue_.end_wait(queue_.waiting());
  judge_due(kSlice);
}

void Placement::judge_due(std::size_t budget) {
  for (; budget > 0 && queue_.has_due(); --budget)
    if (auto* child = queue_.next_due(registry_)) enqueue(*child);
}

void Placement::set_active(bool active) {
  // What was to start here first may have been taken over meanwhile.
  if (active && !facts_.active()) {
    for (Slot s = 0; s < registry_.slot_end(); ++s)
      if (auto* child = registry_.at(s)) child->heard_late = true;
  }
  facts_.set_active(active);
  handover_.set_active(active);
  if (active) recheck();
}

void Placement::hold_moves(bool held) {
  facts_.hold_moves(held);
  if (!held) recheck();
}

void Placement::reconsider_all() {
  for (Slot s = 0; s < registry_.slot_end(); ++s)
    if (auto* child = registry_.at(s)) enqueue(*child);
}

bool Placement::work(std::size_t budget) {
  answer_early(budget);
  reservations_.work(budget);
  if (search_.has_work() && search_.visit(budget * 4, [&](Child& child) { recompute(child); }))
    on_owners_found();
  judge_due(budget);
  while (facts_.active() && budget-- > 0 && !queue_.empty())
    if (auto* child = queue_.pop(registry_)) evaluate(*child);
  return has_work();
}

void Placement::tick() {
  if (ctx_.now < queue_.retry_due()) return;
  queue_.rest();
  moves_.expire([&](NodeId node) { return membership_.is_up(node); });
  // Only some, in turn: to judge a million ten times a second would leave no time for what they wait for.
  queue_.end_wait(5 * kSlice);
  ask_for_next(kSlice);  // before the moves that have just timed out, or deferred ones would keep all places
  judge_due(kSlice);
  if (moves_.size() > 0 || waiting() > 0) queue_.wake(ctx_.now);
}

Time Placement::next_deadline() const {
  if (has_work()) return Time::zero();
  return std::min(search_.next_deadline(), queue_.retry_due());
}

void Placement::rebalance() {
  if (!facts_.moves_held() && facts_.active() && settled()) rebalancer_.rebalance();
}

void Placement::flush() {
  news_.flush(ctx_);
  moves_.flush();
  reservations_.flush();
  judge_again(conflicts_.flush());
  judge_again(table_check_.flush());
}

void Placement::on_session_end(NodeId peer) {
  reservations_.on_session_end(peer);
  early_.forget(peer);
  moves_.on_session_end(peer);
}

}  // namespace processhub::protocol
