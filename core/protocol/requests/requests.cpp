#include "core/protocol/requests/requests.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace processhub::protocol {

void Requests::on(event::MigrateChild migrate) {
  auto* child = hub_.registry.winner(migrate.id);
  const auto target = MoveOperation::apply(hub_, migrate, child);
  if (!target || migrate.by_itself)
    return hub_.ctx.emit(effect::CompleteVoid{migrate.token, target ? Result<void>() : target.error()});
  add<MoveOperation>(std::move(migrate), *child, *target);
}

void Requests::end_family(const std::string& id) {
  add<StopOperation>(event::submitted(0, request::Stop{event::Select::ids, {id}}), StopOrigin::finished,
                     false);
}

void Requests::end_with_parent(Child& child, bool spares_durable) {
  if (is_stopping(child)) return;
  if (!has_family(child.spec->spec.id)) return remove_with_parent(hub_, child, spares_durable);
  add<StopOperation>(event::submitted(0, request::Stop{}), StopOrigin::with_parent, spares_durable)
      .begin_with(child);
}

RequestId Requests::end_all(std::vector<std::string> ids) {
  StopOptions options;
  options.timeout += std::chrono::milliseconds(ids.size());
  add<StopOperation>(event::submitted(0, request::Stop{event::Select::ids, std::move(ids), options}),
                     StopOrigin::config_files, true);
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
  const auto* parent = spec.parent.empty() ? nullptr : hub_.registry.winner(spec.parent);
  hub_.sync.add_spec(counted(SpecRecord{uid,
                                        SharedSpec(std::move(spec)),
                                        {owners.begin(), owners.end()},
                                        0,
                                        parent != nullptr ? parent->uid.hash() : 0}));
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
  hub_.registry.release_if_empty(*child);
}

void Requests::unfollow(RequestId id, const Uid& uid) {
  const auto found = followers_.find(uid);
  if (found == followers_.end()) return;
  auto& ids = found->second;
  ids.erase(std::remove(ids.begin(), ids.end(), id), ids.end());
  if (ids.empty()) followers_.erase(found);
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
  with(child.op, notify);
  const auto found = followers_.empty() ? followers_.end() : followers_.find(child.uid);
  if (found == followers_.end()) return;
  for (const auto id : SmallVector<RequestId, 1>(found->second)) with(id, notify);
}

void Requests::on_stopped_first(const Child& child) {
  with(child.op, [&](auto& operation) { operation.on_stopped_first(child.uid); });
}

bool Requests::on_start_failed(const Uid& uid, const std::string& why) {
  const auto* child = hub_.registry.find(uid);
  auto* start = child != nullptr ? find<StartOperation>(child->op) : nullptr;
  return start != nullptr && start->on_start_failed(*child, why);
}

// -- slices and deadlines

void Requests::on_looked_for() {
  for (auto& [id, any] : all_) visit([](auto& operation) { operation.on_looked_for(); }, any);
}

void Requests::on_view_changed() {
  for (auto& [id, any] : all_) {
    touch(id);
    visit([](auto& operation) { operation.on_view_changed(); }, any);
  }
}

void Requests::on_load_reported(RequestId id) {
  if (auto* start = find<StartOperation>(id)) start->on_load_reported();
}

bool Requests::work(std::size_t budget) {
  if (std::exchange(has_acknowledgements_, false))
    for (const auto& [id, any] : all_)
      if (visit([](const auto& operation) { return operation.awaits_confirmation(); }, any)) touch(id);
  auto ids = std::exchange(touched_, {});
  std::ranges::sort(ids);
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  for (const auto id : ids) {
    auto progress = Progress::waits;
    with(id, [&](auto& operation) { progress = operation.advance(budget); });
    if (progress == Progress::more) touch(id);
    if (progress == Progress::answered) all_.erase(id);
  }
  for (auto& [id, any] : all_)
    if (visit([](auto& operation) { return operation.ends_wait(); }, any)) touch(id);
  return !touched_.empty();
}

void Requests::tick() {
  hub_.recent.expire(hub_.ctx.now);
  hub_.stopping.tick();
  for (auto& [id, any] : all_) visit([](auto& operation) { operation.tick(); }, any);
}

Time Requests::next_deadline() const {
  if (!touched_.empty()) return Time::zero();
  Time due = kNever;
  for (const auto& [id, any] : all_)
    due = std::min(due, visit([](const auto& operation) { return operation.next_deadline(); }, any));
  return due;
}

void Requests::fail_all(const Error& error) {
  for (auto& [id, any] : all_) visit([&](auto& operation) { operation.give_up(error); }, any);
  all_.clear();
}

}  // namespace processhub::protocol
