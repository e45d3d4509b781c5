// HubCore::Parts, continued: what happens to children, and who hears of it.
#include "core/protocol/hub/parts.hpp"

namespace processhub::protocol {

void HubCore::Parts::on(event::RestartChild& e) {
  const auto* child = registry.winner(e.id);
  if (child == nullptr || child->value->failed || !supervisor.restart(child->uid))
    return requests.on(std::move(e));
  restarts.add(child->uid, e.token, child->durable());
}

void HubCore::Parts::on(event::StoreAnswered& e) {
  if (const auto* save = std::get_if<store::Save>(&e.request)) return followers.on_saved(*save);
  if (const auto* read = std::get_if<store::Read>(&e.request)) return followers.on_read(*read, e.answer);
  if (std::holds_alternative<store::ReadNotes>(e.request)) return quarantine.on_read(e.answer.notes);
  if (const auto* put = std::get_if<store::PutNote>(&e.request)) return quorum.on_stored(*put, e.answer);
  durables.on(e);
}

void HubCore::Parts::on(event::CrashReported& e) {
  quarantine.merge(std::move(e.mark));
  quarantine.apply();
}

void HubCore::Parts::on(NodeId from, SpecDelta& m) {
  for (auto& mark : m.crashes) quarantine.merge(std::move(mark), from);
  registry_sync.on(from, m);
  quarantine.apply();
}

void HubCore::Parts::on_quarantined(const Child& child, bool was_up) {
  const std::string id = child.spec->spec.id;
  ctx.hook(hook::ChildFailed{id, child.value->why});
  families.on_crashed(id, was_up);
}

void HubCore::Parts::on_child_changed(Child& child) {
  own.settlement.note_change();
  // One that is only prepared has no row that would keep the child's record until its turn comes.
  if (!child.spec && supervisor.is_prepared(child.uid)) supervisor.stop(child.uid, StopReason::user);
  quarantine.on_child_changed(child);
  placement.enqueue(child);
  if (requests.waits_for(child)) requests.on_child_changed(child);
  calls.on_child_changed(child);
  followers.on_child_changed(child);
  pass_on_place(child);
}

/// What it had of reliable messages follows it: on the way there it may have changed owners.
void HubCore::Parts::pass_on_place(const Child& child) {
  if (!topics.keeps_place_of(child.uid) || !child.spec) return;
  if (const auto* local = supervisor.find(child.uid); local != nullptr && !local->follows()) return;
  if (const auto to = next_place(child); to != ctx.self()) topics.on_elsewhere(child.uid, to);
}

/// Where a child that has ended here runs next, as far as is known. Of a durable one only the active instance
/// subscribes.
NodeId HubCore::Parts::next_place(const Child& child) const {
  const bool stays = child.has_owner(ctx.self()) && !child.durable();
  return child.owners().empty() || stays ? ctx.self() : child.owners()[0];
}

void HubCore::Parts::on_running(const LocalChild& child) {
  if (supervisor.is_prepared(child.uid)) return handover.on_prepared(child);  // as a successor
  if (child.unseen && child.restarts == 0)
    if (!child.spec->spec.kind->quiet)
      ctx.note(LogPart::children, LogLevel::info, "started", child.spec->spec.id);
  placement.on_started(child);
  restarts.end(child.uid, {});
}

void HubCore::Parts::on_stopped(const LocalChild& child, std::vector<PostedMessage> leftovers) {
  auto* known = registry.find(child.uid);
  bool removed = known == nullptr || !known->spec;
  if (removed && child.stop_reason == StopReason::user)
    ctx.note(LogPart::children, LogLevel::info, "ended", child.spec->spec.id);
  handover.forget(child.uid);
  topics.on_gone(child.uid, removed ? NodeId() : next_place(*known));
  restarts.end(child.uid, Error{ErrorCode::stopped, "stopped before it ran again"});
  placement.on_ended(child.uid, child.spec->spec.id, !removed);
  if (!removed) placement.enqueue(*known);  // one that was only prepared has no row that changes
  const bool durable = child.spec->spec.kind->durable;
  // Passed on they are casts, and whoever goes on may have had them as publications.
  if (durable || child.stop_reason == StopReason::conflict)
    std::erase_if(leftovers, [](const PostedMessage& message) { return message.topic != nullptr; });
  if (leftovers.empty()) return;
  const bool has_heir = durable && statics.is_wanted(child.spec->spec.id);
  calls.reroute(std::move(leftovers), child.spec->spec.id, removed && !has_heir);
}

void HubCore::Parts::on_undelivered(std::vector<PostedMessage> messages, const std::string& id) {
  calls.reroute(std::move(messages), id, registry.winner(id) == nullptr);
}

void HubCore::Parts::on_start_failed(const LocalChild& child, const std::string& why) {
  if (!child.spec->spec.kind->quiet)
    ctx.note(LogPart::children, LogLevel::error, "did not start (" + why + ")", child.spec->spec.id);
  auto origin = child.uid.origin;
  if (origin == ctx.self()) {
    requests.on_start_failed(child.uid, why);
  } else {
    links.send(origin, Lane::control, StartFailed{child.uid, why});
  }
  // Nobody waits for it any more (its request ended, or it is a static child): it shows as failed.
  auto* known = registry.find(child.uid);
  if (known != nullptr && known->spec && !(origin != ctx.self() && membership.is_up(origin)))
    on_failed(child, why);
}

/// The node that it failed on leaves the rest to this one. No request waits for a child of a file, nor
/// for a durable one that was late.
void HubCore::Parts::on(NodeId, StartFailed& m) {
  requests.on_start_failed(m.uid, m.why);
  const auto* child = registry.find(m.uid);
  if (child == nullptr || !child->spec || child->value->failed) return;
  const auto goes_on = [](const Entry& e) { return e.listed() && e.state != InstanceState::failed; };
  if (std::ranges::none_of(child->entries(), goes_on)) mark_failed(m.uid, child->spec->spec.id, m.why);
}

void HubCore::Parts::on_failed(const LocalChild& child, const std::string& why) {
  mark_failed(child.uid, child.spec->spec.id, why, child.durable() && child.start_failed);
}

void HubCore::Parts::on_restless(const LocalChild& child) {
  ctx.note(LogPart::moves, LogLevel::info, "moves later, it waits for answers of its own",
           child.spec->spec.id);
  if (auto* known = registry.find(child.uid)) placement.enqueue(*known);
}

void HubCore::Parts::mark_failed(const Uid& uid, const std::string& id, const std::string& why,
                                 bool in_start) {
  ctx.hook(hook::ChildFailed{id, why});
  restarts.end(uid, Error{ErrorCode::start_failed, why});
  auto* known = registry.find(uid);
  if (known == nullptr) return;
  auto value = known->value->next(ctx.self());
  value.failed = true;
  value.why = why;
  value.failed_at = in_start ? ctx.self() : NodeId();
  registry_sync.set_value(uid, value);
}

void HubCore::Parts::on_finished(const LocalChild& child) {
  auto* known = registry.find(child.uid);
  if (known == nullptr || !known->spec) return;
  const std::string id = known->spec->spec.id;
  durables.stopped().add(id, ctx.now);
  if (!registry.parents().contains(id)) return remove_child(*known);
  supervisor.await_removal(*supervisor.find(child.uid));
  requests.end_family(id);
}

/// A stop may have waited for that.
void HubCore::Parts::on_erased(const Uid& uid) {
  if (auto* child = registry.find(uid); child != nullptr && requests.waits_for(*child))
    requests.on_child_changed(*child);
}

void HubCore::Parts::on_looked_for(const std::vector<std::string>& ids) {
  if (!ids.empty()) statics.look_again(ids);
  for (const auto& id : ids) calls.look_again(id);
  requests.on_looked_for();
}

void HubCore::Parts::remove_child(Child& child) {
  if (child.spec) statics.on_removed(child.spec->spec.id);
  registry_sync.remove_spec(child.uid);
}

}  // namespace processhub::protocol
