#include "core/protocol/requests/move_operation.hpp"

#include <utility>

#include "core/base/text/strings.hpp"

namespace processhub::protocol {

namespace {

/// Of a node that is up.
bool is_leaving(const Membership& membership, NodeId node) {
  const auto peer = membership.members().find(node);
  return (peer != membership.members().end() ? peer->second.record.status : membership.status()) ==
         MemberStatus::leaving;
}

Error stopped_before_it_moved(const std::string& id) {
  return {ErrorCode::stopped, "'" + id + "' was stopped before it moved"};
}

}  // namespace

Result<NodeId> MoveOperation::find_target(const Child* child) const {
  const auto& id = items_.id_of(0);
  if (hub_->is_entity(id))
    return {ErrorCode::invalid, "'" + shortened(id) + "' is an entity, which runs where its key belongs"};
  if (child == nullptr) return no_such_child(id);
  if (child->value->failed)
    return {ErrorCode::invalid, "'" + id + "' is failed: restart it first, or drain its node"};
  if (child->op != 0) return {ErrorCode::invalid, "'" + id + "' is being started, stopped or moved"};
  return hub_->owners.target(node_, *child);
}

/// While it waits for the child's start it reserves nothing, so that a later stop can end a start that hangs.
Progress MoveOperation::begin() {
  const auto& id = items_.id_of(0);
  auto* child = hub_->registry.winner(id);
  const bool is_behind = awaits_turn(id);
  if (awaited_ && (child == nullptr || child->uid != awaited_))
    return give_up(stopped_before_it_moved(id)), Progress::answered;
  if (!is_behind && child != nullptr && !is_by_itself_ && hub_->open.find_start(child->op) != nullptr) {
    awaited_ = child->uid;
    hub_->waits.await_child(id_, awaited_);
  } else if (!is_behind) {
    return wish(child);
  }
  if (!is_late_) return Progress::waits;
  give_up(timeout_of("move", shortened(id), false, false, kEarlierRequest));
  return Progress::answered;
}

Progress MoveOperation::wish(Child* child) {
  const auto target = find_target(child);
  if (!target) return give_up(target.error()), Progress::answered;
  auto value = child->value->next(hub_->ctx.self());
  value.placement = target_ = *target;
  hub_->sync.set_value(child->uid, value);
  if (is_by_itself_) return hub_->ctx.emit(effect::CompleteVoid{token_, {}}), Progress::answered;
  items_.bind(0, child->uid);
  items_.recheck_all();
  child->op = id_;
  return Progress::more;
}

std::optional<Result<void>> MoveOperation::outcome_of(const Child& child) const {
  const auto name = "'" + items_.id_of(0) + "'";
  if (!child.spec) return stopped_before_it_moved(items_.id_of(0));
  if (!hub_->membership.is_up(target_))
    return Error{ErrorCode::node_down,
                 target_.str() + " left or went down before " + name + " had moved there"};
  // A replica that is there already has yet to become the active one.
  if (const auto* entry = child.entry_of(target_); entry != nullptr && entry->runs_as_active())
    return Result<void>();
  if (child.value->failed)
    return Error{ErrorCode::start_failed, "child " + name + " failed: " + child.value->why};
  if (child.value->placement != target_)
    return Error{ErrorCode::moved, "a concurrent change of " + name + " has replaced this move"};
  if (is_leaving(hub_->membership, target_))
    return Error{ErrorCode::invalid, target_.str() + " accepts no children now: it is drained or leaving"};
  return std::nullopt;
}

void MoveOperation::on_child_changed(const Child& child) {
  const auto outcome = items_.open() > 0 ? outcome_of(child) : std::nullopt;
  if (!outcome) return;
  *outcome ? items_.end(0) : items_.end(0, outcome->error());
  touch();
}

void MoveOperation::on_stopped_first(const Uid& /*uid*/) {
  if (items_.open() == 0) return;
  items_.end(0, stopped_before_it_ran());
  touch();
}

Progress MoveOperation::advance(std::size_t& budget) {
  if (!target_) return begin();
  if (!is_late_) recheck(items_, budget);
  publish(false);
  const bool is_done = items_.open() == 0;
  if (!is_done || !is_confirmed()) {
    if (!is_late_) return items_.is_rechecked() ? Progress::waits : Progress::more;
    items_.fail(0, timeout_of("move", items_.id_of(0), is_done, is_durable(items_[0].uid)));
  }
  hub_->open.detach(id_, items_[0]);
  auto& error = items_.outcome(0).error;
  hub_->ctx.emit(effect::CompleteVoid{token_, error ? Result<void>(std::move(*error)) : Result<void>()});
  return Progress::answered;
}

}  // namespace processhub::protocol
