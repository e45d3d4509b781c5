#include "core/protocol/requests/change_operation.hpp"

#include <algorithm>

#include "core/api/metadata.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::protocol {

namespace {

template <class Edit>
Result<Uid> change_value(RequestServices& hub, const std::string& id, Edit edit) {
  const auto* child = hub.registry.winner(id);
  if (child == nullptr) return no_such_child(id);
  hub.sync.set_value(child->uid, edit(*child->value));
  hub.durables.edits().on_edited(*child);
  return child->uid;
}

}  // namespace

Result<Uid> ChangeOperation::apply(RequestServices& hub, event::UpdateMetadata& update) {
  if (hub.is_entity(update.id))
    return {ErrorCode::invalid, "'" + shortened(update.id) + "' is an entity, which has no metadata"};
  if (auto good = check_metadata(update.metadata); !good) return good.error();
  return change_value(hub, update.id, [&](const SpecValue& v) {
    return v.noted_as(std::move(update.metadata), hub.ctx.self());
  });
}

/// The supervisor restarts a child that runs here.
Result<Uid> ChangeOperation::apply(RequestServices& hub, event::RestartChild& restart) {
  const auto* child = hub.registry.winner(restart.id);
  if (child != nullptr && !child->value->failed) {
    const auto at = std::ranges::find_if(
        child->entries(), [&](const Entry& e) { return e.listed() && hub.membership.is_up(e.node); });
    const auto where = at == child->entries().end() ? " is neither running nor failed"
                       : at->node == hub.ctx.self() ? " is starting or stopping on this node"
                                                    : " runs on " + std::string(at->node.name());
    return {ErrorCode::moved, "'" + restart.id + "'" + where};
  }
  hub.quarantine.release(restart.id);
  return change_value(hub, restart.id, [&](const SpecValue& v) { return v.without_failure(hub.ctx.self()); });
}

Progress ChangeOperation::advance(std::size_t& /*budget*/) {
  publish(false);
  const bool is_stored = !hub_->durables.edits().is_editing(uid_);
  if (is_stored && is_confirmed()) {
    hub_->ctx.emit(effect::CompleteVoid{token_, {}});
  } else if (is_late_) {
    give_up({ErrorCode::timeout, std::string(is_stored ? "too few nodes" : "the store has not") +
                                     " confirmed the change in time"});
  } else {
    if (!is_stored) hub_->waits.await_child(id_, uid_);
    return Progress::waits;
  }
  return Progress::answered;
}

}  // namespace processhub::protocol
