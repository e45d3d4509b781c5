#include "core/protocol/hub/child_wiring.hpp"
#include "core/api/error_text.hpp"

namespace processhub::protocol {

namespace {

/// Where a child that has ended here runs next, as far as is known. Of a durable one only the active instance
/// subscribes.
NodeId next_place(const Child& child, NodeId self) {
  const bool stays = child.has_owner(self) && !child.durable();
  return child.owners().empty() || stays ? self : child.owners()[0];
}

}  // namespace

void ChildWiring::on_peer_complete(NodeId peer) {
  hub_.registry_sync.continue_restoring(peer);
  hub_.own.settlement.note_change();
  if (hub_.ctx.gossips()) hub_.gossiping.on_repaired(hub_.own.announcer.heartbeat());
  hub_.membership.check_joined();
  if (hub_.placement.settled()) hub_.placement.recheck();
}

void ChildWiring::on_quarantined(const Child& child) {
  const std::string id = child.spec->spec.id;
  hub_.ctx.hook(hook::ChildFailed{id, child.value->why});
  hub_.families.on_crashed(id);
}

void ChildWiring::on_stopped_in_quarantine(Child& child) {
  const std::string id = child.spec->spec.id;
  if (hub_.registry.all_of(id).size() == 1) {  // else the section and the family belong to another child
    hub_.statics.on_stopped(id);
    hub_.requests.recently(Ending::stop).add(id, hub_.ctx.now);
  }
  hub_.registry_sync.remove_spec(child.uid, Removal::stopped);
}

void ChildWiring::on_child_changed(Child& child) {
  hub_.own.settlement.note_change();
  // A prepared worker has no row, and neither has a first start. A stop would not wait for them.
  if (auto* local = child.spec ? nullptr : hub_.supervisor.find(child.uid);
      local != nullptr && (hub_.supervisor.is_prepared(child.uid) ||
                           (local->unseen && local->state == LocalState::starting && !local->is_entity()))) {
    hub_.durables.erasures().erases_first(*local);  // so that the store refuses what on_stop sends
    hub_.supervisor.stop(child.uid, hub_.placement.stop_reason(child.uid));
  }
  hub_.registry_sync.saver().on_child_changed(child);
  hub_.quarantine.on_child_changed(child);
  hub_.durables.edits().on_child_changed(child);
  hub_.placement.enqueue(child);
  if (hub_.requests.waits_for(child)) hub_.requests.on_child_changed(child);
  hub_.calls.on_child_changed(child);
  hub_.followers.on_child_changed(child);
  pass_on_cursor(child);
}

/// Its cursor follows it: on the way there it may have changed owners.
void ChildWiring::pass_on_cursor(const Child& child) {
  if (!hub_.topics.workers().keeps_cursor_of(child.uid) || !child.spec) return;
  if (const auto* local = hub_.supervisor.find(child.uid); local != nullptr && !local->follows()) return;
  hub_.topics.workers().redirect(child.uid, next_place(child, hub_.ctx.self()));
}

/// New owners change no row. A node that leaves may keep the cursor of a child that has never come.
void ChildWiring::on_redistribution_end() {
  hub_.own.redistribution.end();
  for (const auto& uid : hub_.topics.workers().kept_cursors())
    if (const auto* child = hub_.registry.find(uid)) pass_on_cursor(*child);
}

void ChildWiring::on_running(const LocalChild& child) {
  if (child.is_entity()) return hub_.activations.on_running(child);
  if (hub_.supervisor.is_prepared(child.uid)) {  // as a successor
    hub_.restarts.end(child.uid, {});
    return hub_.handover.on_prepared(child);
  }
  if (child.unseen && child.restarts == 0)
    if (!child.spec->spec.kind->quiet)
      hub_.ctx.note(LogPart::children, LogLevel::info, "started", child.spec->spec.id);
  hub_.placement.on_started(child);
  hub_.restarts.end(child.uid, {});
}

void ChildWiring::on_stopped(const LocalChild& child, std::vector<PostedMessage> leftovers) {
  auto* known = hub_.registry.find(child.uid);
  bool removed = known == nullptr || !known->spec;
  if (removed && child.stop_reason == StopReason::user && !child.is_entity())
    hub_.ctx.note(LogPart::children, LogLevel::info, "ended", child.spec->spec.id);
  hub_.handover.forget(child.uid);
  hub_.topics.workers().on_gone(child, removed ? NodeId() : next_place(*known, hub_.ctx.self()));
  static const Result<void> kStopped =
      Error{ErrorCode::stopped, "stopped before it ran again"};  // no text for each stop
  hub_.restarts.end(child.uid, kStopped);
  hub_.placement.on_ended(child.uid, child.spec->spec.id, !removed);
  if (!removed) hub_.placement.enqueue(*known);  // one that was only prepared has no row that changes
  const bool durable = child.spec->spec.kind->durable;
  // Passed on they are casts, and whoever goes on may have had them as publications.
  if (durable || child.stop_reason == StopReason::conflict)
    std::erase_if(leftovers, [](const PostedMessage& message) { return message.topic() != nullptr; });
  if (leftovers.empty()) return;
  const auto& id = child.spec->spec.id;
  const bool has_heir = child.is_entity() || (durable && hub_.statics.is_wanted(id)) ||
                        (child.stop_reason == StopReason::conflict && hub_.registry.winner(id) != nullptr);
  hub_.calls.reroute(std::move(leftovers), id, removed && !has_heir);
}

void ChildWiring::on_undelivered(std::vector<PostedMessage> messages, const std::string& id) {
  const bool removed = hub_.registry.winner(id) == nullptr && !hub_.requests.is_entity(id);
  hub_.calls.reroute(std::move(messages), id, removed);
}

void ChildWiring::on_start_failed(const LocalChild& child, const std::string& why) {
  if (!child.spec->spec.kind->quiet)
    hub_.ctx.note(LogPart::children, LogLevel::error, "did not start (" + why + ")", child.spec->spec.id);
  auto origin = child.uid.origin;
  if (origin == hub_.ctx.self()) {
    if (hub_.requests.on_start_failed(child.uid, why)) return;
  } else {
    hub_.links.send(origin, Lane::control, StartFailed{child.uid, why});
  }
  if (origin == hub_.ctx.self() || !hub_.membership.is_up(origin)) on_start_unawaited(child.uid, why);
}

/// Its request has ended, or it comes from a config file, so its restart policy applies from now on. The node
/// that has failed waits for a decision, and tries again when it sees a new version.
void ChildWiring::on_start_unawaited(const Uid& uid, const std::string& why) {
  const auto* known = hub_.registry.find(uid);
  if (known == nullptr || !known->spec) return;
  if (known->spec->spec.kind->restart == Restart::temporary)
    return mark_failed(uid, known->spec->spec.id, why, false);
  hub_.registry_sync.set_value(uid, known->value->next(hub_.ctx.self()));
}

void ChildWiring::on_failed(const LocalChild& child, const std::string& why) {
  mark_failed(child.uid, child.spec->spec.id, why, child.is_tried_elsewhere);
}

void ChildWiring::on_restless(const LocalChild& child, const std::string& why) {
  hub_.ctx.note(LogPart::moves, LogLevel::info, "move postponed: " + why, child.spec->spec.id);
  if (auto* known = hub_.registry.find(child.uid)) hub_.placement.enqueue(*known);
}

void ChildWiring::mark_failed(const Uid& uid, const std::string& id, const std::string& why,
                              bool is_tried_elsewhere) {
  hub_.ctx.hook(hook::ChildFailed{id, why});
  hub_.restarts.end(uid, start_failure(why));
  auto* known = hub_.registry.find(uid);
  if (known == nullptr) return;
  auto value = known->value->next(hub_.ctx.self());
  value.failed = true;
  value.why = why;
  value.failed_at = is_tried_elsewhere ? hub_.ctx.self() : NodeId();
  hub_.registry_sync.set_value(uid, value);
}

void ChildWiring::on_finished(const LocalChild& child, bool erases) {
  auto* known = hub_.registry.find(child.uid);
  if (known == nullptr || !known->spec) return;
  PH_CHECK(erases || !child.durable());
  if (!hub_.requests.end_family(*known, erases ? Ending::erase : Ending::stop))
    return remove_child(*known, Removal::finished);
  hub_.supervisor.await_removal(*hub_.supervisor.find(child.uid));
}

/// A stop or a failed start may have waited for that.
void ChildWiring::on_erase_answered(const Uid& uid) {
  if (auto* child = hub_.registry.find(uid); child != nullptr && !child->spec) hub_.placement.enqueue(*child);
  if (auto* child = hub_.registry.find(uid); child != nullptr && hub_.requests.waits_for(*child))
    hub_.requests.on_child_changed(*child);
}

void ChildWiring::on_looked_for(const std::vector<std::string>& ids) {
  if (!ids.empty()) hub_.statics.look_again(ids);
  for (const auto& id : ids) hub_.calls.look_again(id);
  hub_.requests.on_looked_for();
}

void ChildWiring::remove_child(Child& child, Removal cause) {
  if (child.spec) hub_.statics.on_removed(*child.spec);
  hub_.registry_sync.remove_spec(child.uid, cause);
}

}  // namespace processhub::protocol
