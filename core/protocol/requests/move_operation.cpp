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

}  // namespace

Result<NodeId> MoveOperation::apply(RequestServices& hub, const event::MigrateChild& migrate,
                                    const Child* child) {
  if (hub.is_entity(migrate.id))
    return {ErrorCode::invalid,
            "'" + shortened(migrate.id) + "' is an entity, which runs where its key belongs"};
  if (child == nullptr) return no_such_child(migrate.id);
  if (child->value->failed) return {ErrorCode::invalid, "'" + migrate.id + "' is failed: restart it first"};
  if (child->op != 0) return {ErrorCode::invalid, "'" + migrate.id + "' is being started, stopped or moved"};
  auto target = hub.owners.target(migrate.node, *child);
  if (!target) return target;
  auto value = child->value->next(hub.ctx.self());
  value.placement = *target;
  hub.sync.set_value(child->uid, value);
  return target;
}

MoveOperation::MoveOperation(RequestServices& hub, RequestId id, event::MigrateChild&& migrate, Child& child,
                             NodeId target)
    : Operation(hub, id, migrate.token, hub.ctx.now + migrate.timeout), target_(target) {
  items_.bind(items_.add(std::move(migrate.id)), child.uid);
  items_.recheck_all();
  child.op = id;
}

std::optional<Result<void>> MoveOperation::outcome_of(const Child& child) const {
  const auto name = "'" + items_.id_of(0) + "'";
  if (!child.spec) return Error{ErrorCode::stopped, name + " was stopped before it moved"};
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
