// What Placement does: each child's next step, and what needs other nodes for it.
#include <algorithm>
#include <utility>

#include "core/base/mutation.hpp"
#include "core/protocol/placement/placement.hpp"

namespace processhub::protocol {

namespace {

bool needs_worker(Act act) {
  return act == Act::activate || act == Act::merge || act == Act::step_back || act == Act::demote ||
         act == Act::tell_failure || act == Act::retry;
}

}  // namespace

// -- one child

void Placement::evaluate(Child& child) {
  ++ctx_.meters.judged;
  moves_.hold_up(child, false);
  auto* local = supervisor_.find(child.uid);
  if (!child.spec) {
    moves_.forget(child.uid);
    table_check_.forget(child.uid);
    if (local != nullptr && events_.delays_stop(*local)) return wait(child);
    if (local != nullptr)
      return supervisor_.stop(child.uid, local->is_entity() ? StopReason::conflict : stop_reason(child.uid));
    if (instances(child).own() != nullptr) show(child, InstanceState::released, 0);
    return;
  }
  if (child.is_entity()) return evaluate_activation(child, local);
  if (resolve_conflict(child)) return;
  if (rebalancer_.on() && !rebalancer_.write_down(child, settled())) wait(child);
  if (local != nullptr) return carry_out(judge(child, *local), child);
  if (child.has_owner(ctx_.self())) return carry_out(next_step(facts_.missing(child)), child);
  handover_.decline(child.uid);
  end_move(child.uid);  // it was to come here under an earlier view
  carry_out(next_step(facts_.foreign(child)), child);
}

/// An activation never moves: it ends, and the next message activates the entity at its owner.
void Placement::evaluate_activation(Child& child, LocalChild* local) {
  if (const auto host = child.uid.origin; local == nullptr) {
    // One that is not durable may come back with its node, and has its state then.
    const bool may_return = !child.durable() && membership_.members().contains(host) &&
                            !membership_.said_leave(host) && !membership_.absences().is_gone(host);
    if (membership_.is_up(host) || may_return) return;
    return settled() ? registry_.remove_spec(child.uid) : wait(child);
  }
  if (local->state == LocalState::stopping || local->resting) return;
  const auto& id = child.spec->spec.id;
  if (!child.durable() && facts_.partitions().kind_of(id) == EntityKind::durable &&
      !mutated(Mutation::shadows_stored_entities)) {
    ctx_.note(LogPart::children, LogLevel::warn,
              "stopped with its unsaved state, because a member stores this type", id);
    return supervisor_.stop(child.uid, StopReason::conflict);
  }
  for (const auto slot : registry_.all_of(id)) {
    const auto& other = *registry_.at(slot);
    // Between durable activations the store decides.
    const bool wins = !child.durable() && other.uid < child.uid && membership_.is_up(other.uid.origin);
    if (wins || !other.is_entity()) return supervisor_.stop(child.uid, StopReason::conflict);
  }
  const auto owner = facts_.partitions().owner_of(id);
  const bool leaves = membership_.status() == MemberStatus::leaving;
  const bool lacks_host = facts_.lacks_host(*local);
  if (owner == ctx_.self() || (!leaves && !child.durable() && !lacks_host))
    return deferrals_.forget(child.uid);
  if (!facts_.knows_owners() || (!leaves && facts_.moves_held())) return wait(child);
  if (!owner && !facts_.exits()) return wait(child);
  if (!owner && facts_.partitions().types().is_workflow(id))
    return supervisor_.stop_at_rest(child.uid, false);
  if (!owner) return supervisor_.stop(child.uid, StopReason::shutdown);
  if (lacks_host) return supervisor_.stop(child.uid, StopReason::move);
  deferrals_.set_exiting(facts_.exits());
  if (local->state == LocalState::starting || is_deferred(*local, owner)) return wait(child);
  supervisor_.stop_at_rest(child.uid, handover_.hot());
}

Step Placement::judge(const Child& child, LocalChild& local) {
  if (local.state == LocalState::prepared) return next_step(facts_.prepared(child, local));
  if (local.ended) return {};
  if (deferrals_.contains(child.uid) && std::ranges::none_of(child.owners(), [&](NodeId owner) {
        return owner != ctx_.self() && facts_.is_wanted_by(child, owner);
      }))
    deferrals_.forget(child.uid);
  const bool arrives = local.state == LocalState::starting || roles_.predecessor(child) != nullptr;
  if (!arrives) end_move(child.uid);
  if (local.state == LocalState::stopping) return {};
  if (local.state == LocalState::frozen) return next_step(facts_.frozen(child, local));
  return next_step(facts_.running(child, local));
}

void Placement::carry_out(const Step& step, Child& child) {
  auto* local = supervisor_.find(child.uid);
  PH_CHECK(local != nullptr || !needs_worker(step.act));
  table_check_.on_step(child.uid, step.act);
  switch (step.act) {
    case Act::none:
      return;
    case Act::wait:
    case Act::check_tables:
      return wait(child);
    case Act::start:  // Who may have gone on without this node has to see at once that it starts here.
      PH_CHECK(local == nullptr && facts_.active());
      return supervisor_.start(child, 1, roles_.at_start(child, child.spec->first), StartReason::first,
                               !child.heard_late);
    case Act::reserve:
      return reservations_.add(child);
    case Act::ask:
      return !moves_.contains(child.uid) && conflicts_.is_contested(child) ? wait(child)
                                                                           : ask_for(child, step.node);
    case Act::await_role:
      return await_role(child);
    case Act::activate:
      return handover_.activate(*local);
    case Act::stop:
      return stop(child, step);
    case Act::merge:
      return meet_later_generation(child, *local, step);
    case Act::step_back:
      news_.stays(child.uid);
      return handover_.step_back(*local);
    case Act::demote:
      return supervisor_.demote(*local);
    case Act::keep:
      return handover_.decline(child.uid);
    case Act::tell_failure:
      return events_.on_failure_unheard(*local);
    case Act::retry:
      return supervisor_.retry(*local);
    case Act::show_failed:
      if (const auto there = child.value->failed_at;
          there && child.has_owner(ctx_.self()) && !child.has_owner(there))
        return registry_sync_.set_value(child.uid, child.value->without_failure(ctx_.self()));
      return show(child, InstanceState::failed, child.highest_epoch());
    case Act::release_unheard:  // or a new owner who knows of no later epoch would wait for this node
      if (!child.owners().empty()) news_.forwarded(child.spec->spec.id, child.owners()[0]);
      return show(child, InstanceState::released, 1);
    case Act::release_row:
      return show(child, InstanceState::released, instances(child).own()->epoch,
                  instances(child).own()->restarts);
    case Act::drop_row:
      return show(child, InstanceState::released, 0);
    case Act::remove:
      if (events_.on_becoming_active(child, instances(child).may_have_crashed()))
        events_.remove_child(child, Removal::node_lost);
      return;
    case Act::ask_last_words:
      facts_.ask_for_last_words(child);
      return wait(child);
  }
}

void Placement::await_role(Child& child) {
  end_move(child.uid);           // until then this is no move: it would take the place of one
  handover_.decline(child.uid);  // a state that is here may come from the node that is to take the role
  wait(child);
}

void Placement::stop(const Child& child, const Step& step) {
  const bool loses_nothing =
      step.reason == StopReason::move || (step.reason == StopReason::shutdown && child.durable());
  const auto level = loses_nothing ? LogLevel::info : LogLevel::warn;
  const bool moves = step.reason == StopReason::move;
  if (const auto* local = supervisor_.find(child.uid); moves && local != nullptr && local->resting) return;
  if (step.why != nullptr && step.node)
    ctx_.note(LogPart::moves, level, "stopped, " + step.node.str() + " " + step.why, child.spec->spec.id);
  else if (step.why != nullptr)
    ctx_.note(LogPart::moves, level, step.why, child.spec->spec.id);
  moves ? supervisor_.stop_at_rest(child.uid, handover_.hot()) : supervisor_.stop(child.uid, step.reason);
}

/// Of a child that has no worker here.
void Placement::show(const Child& child, InstanceState state, std::uint64_t epoch, std::uint32_t restarts) {
  registry_sync_.set_row({child.uid, epoch, restarts, Role::none, state, 0});
}

// -- moves: the new owner asks the present one

void Placement::ask_for(Child& child, NodeId from) {
  if (roles_.replicated(child)) handover_.decline_others(child.uid, from);
  const auto* source = child.entry_of(from);
  const bool begun = source != nullptr && source->state == InstanceState::moving && !facts_.hands_over(child);
  if (moves_.ask(child, from, begun)) wait(child);
}

void Placement::end_move(const Uid& uid) {
  if (moves_.forget(uid)) ask_for_next();
}

/// Those whose turn it is to move are judged again.
void Placement::ask_for_next(std::size_t most) {
  while (most > 0) {
    const auto uid = moves_.next();
    if (!uid) return;
    auto* child = registry_.find(uid);
    if (child == nullptr || !child->held_up || child->queued) continue;
    enqueue(*child);
    --most;
  }
}

void Placement::list_moves(std::vector<MoveInfo>& out) const {
  for (const auto& [uid, move] : moves_.all()) {
    const auto* child = registry_.find(uid);
    if (child == nullptr || !child->spec || handover_.has_begun(uid)) continue;
    const auto* phase = supervisor_.find(uid) == nullptr ? "asked" : "starting";
    out.push_back({child->spec->spec.id, move.from, ctx_.self(), phase, ctx_.now - move.since});
  }
}

void Placement::on_started(const LocalChild& local) {
  if (local.reason == RunReason::move || local.reason == RunReason::takeover)
    if (const auto* child = registry_.find(local.uid))
      news_.arrived(local.spec->spec.id, instances(*child).last_runner());
  if (moves_.arrive(local.uid)) ask_for_next();
}

void Placement::answer_early(std::size_t budget) {
  while (budget > 0 && may_answer_early()) {
    const auto [from, request] = early_.take(budget);
    budget -= request.items.size();
    on(from, request);
  }
}

void Placement::on(const event::MoveConsent& answer) {
  const auto* local = supervisor_.find_serial(answer.serial);
  if (local == nullptr) return;
  if (const auto to = deferrals_.on_answer(*local, answer.given))
    on(to, MoveRequest{{{local->uid, local->epoch}}});
}

/// A move that has begun is not asked about again.
bool Placement::is_deferred(LocalChild& local, NodeId to) {
  if (!local.may_defer_moves || local.state != LocalState::running || handover_.goes_to(local.uid))
    return false;
  return !deferrals_.lets_go(local, to);
}

void Placement::on(NodeId from, const MoveRequest& request) {
  if (!facts_.active()) return;  // asked again while it is still wanted
  if (!facts_.knows_owners()) {
    for (const auto& item : request.items)
      if (registry_.find(item.uid) != nullptr) early_.keep(from, item);
    return;
  }
  deferrals_.set_exiting(facts_.exits());
  std::vector<std::string> ids;
  std::vector<Uid> going;
  for (const auto& item : request.items) {
    auto* child = registry_.find(item.uid);
    if (child == nullptr || !facts_.is_wanted_by(*child, from)) continue;
    auto* local = supervisor_.find(item.uid);
    if (local == nullptr) {
      enqueue(*child);  // a row without a worker
      continue;
    }
    if (local->state == LocalState::stopping || local->ended || local->resting) continue;
    if (events_.stops_dependents_of(child->spec->spec.id) || is_deferred(*local, from)) continue;
    // One that starts may have come with a state a moment ago: it is asked for again when it runs.
    const bool hot = facts_.hands_over(*child) &&
                     (local->state == LocalState::running || local->state == LocalState::frozen ||
                      local->state == LocalState::starting || supervisor_.has_unused_state(*local));
    const bool goes_on = hot && roles_.goes_on_as_passive(*child, *local, from);  // only its role moves
    if (hot && (handover_.give(*local, from, goes_on) != Handover::Giving::begun || goes_on)) continue;
    if (hot) news_.leaving(item.uid, from);
    ids.push_back(child->spec->spec.id);
    if (!hot) going.push_back(item.uid);
  }
  for (const auto& id : ids) ctx_.note(LogPart::moves, LogLevel::info, "moving to " + from.str(), id);
  MoveNews::before(ctx_, ctx_.self(), from, std::move(ids));
  for (const auto& uid : going) {
    news_.leaving(uid, from);
    supervisor_.stop_at_rest(uid, handover_.hot());
  }
}

}  // namespace processhub::protocol
