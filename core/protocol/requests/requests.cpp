#include "core/protocol/requests/requests.hpp"

#include <algorithm>
#include <span>
#include <utility>
#include "core/base/mutation.hpp"

namespace processhub::protocol {

void Requests::on(event::StopChildren stop) {
  if (stop.select != event::Select::ids && (stop.values.empty() || stop.values.front().empty()))
    return hub_.ctx.emit(effect::CompleteStop{
        stop.token,
        Error{ErrorCode::invalid, "the prefix, tag or parent is empty: name the children by id"}});
  add<StopOperation>(std::move(stop), StopOrigin::user);
}

bool Requests::end_family(const Child& child, Ending ending) {
  const auto& id = child.spec->spec.id;
  hub_.note_end(id, ending);
  hub_.note_end(child.uid, ending);
  if (!has_family(id)) return false;
  add<StopOperation>(event::submitted(0, request::Stop{.values = {id}, .erases = ending == Ending::erase}),
                     StopOrigin::finished);
  return true;
}

void Requests::end_with_parent(Child& child, Ending ending) {
  if (is_stopping(child)) return;
  if (!has_family(child.spec->spec.id)) return remove_with_parent(hub_, child, ending);
  add<StopOperation>(event::submitted(0, request::Stop{.erases = ending == Ending::erase}),
                     StopOrigin::with_parent)
      .begin_with(child);
}

RequestId Requests::end_all(std::vector<std::string> ids) {
  StopOptions options;
  options.timeout += std::chrono::milliseconds(ids.size());
  add<StopOperation>(event::submitted(0, request::Stop{event::Select::ids, std::move(ids), options}),
                     StopOrigin::config_files);
  return last_id_;
}

bool Requests::stops_dependents_of(const std::string& parent) {
  return !all_.empty() && std::ranges::any_of(hub_.registry.children_of(parent), [this](Slot slot) {
    const auto* stop = find_stop(hub_.registry.at(slot)->op);
    return stop != nullptr && stop->origin() == StopOrigin::with_parent;
  });
}

Child* Requests::create(ChildSpec&& spec, RequestId id, bool here) {
  const auto self = hub_.ctx.self();
  const auto owners = here ? std::span(&self, 1) : hub_.owners.find_new(spec);
  if (owners.empty()) return nullptr;
  const auto uid = new_uid();
  const bool is_static = id == 0 && !spec.durable;
  const auto* parent = spec.parent.empty() ? nullptr : hub_.registry.winner(spec.parent);
  hub_.sync.add_spec(counted(SpecRecord{uid,
                                        SharedSpec(std::move(spec)),
                                        {owners.begin(), owners.end()},
                                        0,
                                        parent != nullptr ? parent->uid.hash() : 0,
                                        is_static}));
  auto* child = hub_.registry.find(uid);
  if (child != nullptr) child->op = id;
  return child;
}

std::string Requests::why_nobody(const ChildSpec& spec) const {
  const auto good = hub_.owners.check(spec);
  return good ? hub_.owners.nobody_has(spec) : good.error().message;
}

// -- the children that requests wait for

void Requests::detach(RequestId id, const ChildItem& item) {
  if (item.followed) return unfollow(id, item.uid);
  auto* child = item.uid ? hub_.registry.find(item.uid) : nullptr;
  if (child == nullptr || child->op != id) return;
  child->op = child->spec ? 0 : promote_stop(item.uid);
  hub_.waits.on_child(item.uid);
  hub_.registry.release_if_empty(*child);
}

void Requests::unfollow(RequestId id, const Uid& uid) {
  const auto found = followers_.find(uid);
  if (found == followers_.end()) return;
  found->second.erase(id);
  if (found->second.empty()) followers_.erase(found);
}

/// A stop that follows this removed child takes it over, so that the registry keeps it. 0: there is none.
RequestId Requests::promote_stop(const Uid& uid) {
  const auto found = followers_.find(uid);
  if (found == followers_.end()) return 0;
  for (const auto id : found->second) {
    auto* stop = find_stop(id);
    if (stop == nullptr) continue;
    stop->take_over(uid);
    unfollow(id, uid);
    return id;
  }
  return 0;
}

void Requests::on_child_changed(Child& child) {
  const auto notify = [&](auto& operation) { operation.on_child_changed(child); };
  hub_.waits.on_child(child.uid);
  with(child.op, notify);
  const auto found = followers_.empty() ? followers_.end() : followers_.find(child.uid);
  if (found == followers_.end()) return;
  for (const auto id : std::vector(found->second.begin(), found->second.end())) with(id, notify);
}

void Requests::on_stopped_first(const Child& child, bool is_final) {
  const auto notify = [&](auto& operation) { operation.on_stopped_first(child.uid); };
  with(child.op, notify);
  if (const auto found = is_final ? followers_.find(child.uid) : followers_.end(); found != followers_.end())
    for (const auto id : found->second) with(id, notify);
}

bool Requests::on_start_failed(const Uid& uid, const std::string& why) {
  const auto* child = hub_.registry.find(uid);
  auto* start = child != nullptr ? find<StartOperation>(child->op) : nullptr;
  return start != nullptr && start->on_start_failed(*child, why);
}

// -- slices and deadlines

void Requests::on_looked_for() {
  for (const auto id : std::exchange(lookups_, {}))
    with(id, [](auto& operation) { operation.on_looked_for(); });
}

void Requests::on_edit_stored(const Uid& uid) {
  if (!hub_.durables.edits().is_editing(uid)) hub_.waits.on_child(uid);
}

void Requests::on_view_changed() {
  has_acknowledgements_ = true;
  for (auto& [id, open] : all_) {
    hub_.waits.wake(id);
    visit([](auto& operation) { operation.on_view_changed(); }, open.operation);
  }
}

void Requests::on_load_reported(RequestId id) {
  if (auto* start = find<StartOperation>(id)) start->on_load_reported();
}

void Requests::wake_waiting() {
  auto& waits = hub_.waits;
  waits.on_time(hub_.ctx.now);
  waits.check_rows(
      [this](NodeId node, std::uint64_t publication) { return hub_.has_reported(node, publication); });
  auto& feed = hub_.durables.feed();
  if (waits.check_polls([&](Time since) { return feed.has_polled_since(since); })) feed.poll_soon();
  if (!waits.has_woken() && !(has_acknowledgements_ && waits.awaits_confirmations())) return;
  has_acknowledgements_ = false;
  const auto by = [this](std::size_t peers) {
    return hub_.sync.acknowledged_by(mutated(Mutation::answers_too_early) ? 0 : peers);
  };
  hub_.acknowledged = {by(hub_.ctx.config.spec_copies), by(hub_.membership.up_count())};
  waits.on_acknowledged(hub_.acknowledged);
}

/// In the order of arrival. A request gets no slice while an earlier one has work left.
bool Requests::work(std::size_t budget) {
  wake_waiting();
  for (RequestId id = 0; budget > 0 && (id = hub_.waits.take_woken(id)) != 0;) advance(id, budget);
  wake_waiting();
  return hub_.waits.has_woken();
}

void Requests::advance(RequestId id, std::size_t& budget) {
  const auto found = all_.find(id);
  if (found == all_.end()) return;
  auto& open = found->second;
  const auto before = budget;
  auto progress = Progress::more;
  const auto deadline = visit(
      [&](auto& operation) {
        operation.check_time();
        while (progress == Progress::more && budget > 0) progress = operation.advance(budget);
        return progress == Progress::waits ? operation.next_deadline() : kNever;
      },
      open.operation);
  budget = std::min(budget, before - 1);
  hub_.waits.move_deadline(id, std::exchange(open.deadline, deadline), deadline);
  if (progress == Progress::more) hub_.waits.wake(id);
  if (progress != Progress::answered) return;
  hub_.order.release(id);
  all_.erase(found);
}

void Requests::tick() {
  hub_.stopped.expire(hub_.ctx.now);
  hub_.erased.expire(hub_.ctx.now);
  hub_.stopping.tick();
}

Time Requests::next_deadline() const {
  return hub_.waits.has_woken() ? Time::zero() : hub_.waits.next_deadline();
}

void Requests::fail_all(const Error& error) {
  for (auto& [id, open] : all_) {
    visit([&](auto& operation) { operation.give_up(error); }, open.operation);
    hub_.order.release(id);
  }
  all_.clear();
  hub_.waits = {};
}

}  // namespace processhub::protocol
