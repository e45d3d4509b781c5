#include "core/protocol/requests/change_operation.hpp"

#include <algorithm>

#include "core/api/metadata.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::protocol {

Result<SpecValue> ChangeOperation::value_with_metadata() {
  if (hub_->is_entity(child_))
    return {ErrorCode::invalid, "'" + shortened(child_) + "' is an entity, which has no metadata"};
  if (auto good = check_metadata(*metadata_); !good) return good.error();
  const auto* child = hub_->registry.winner(child_);
  if (child == nullptr) return no_such_child(child_);
  return child->value->noted_as(std::move(*metadata_), hub_->ctx.self());
}

Result<SpecValue> ChangeOperation::value_without_failure() const {
  const auto* child = hub_->registry.winner(child_);
  if (child != nullptr && !child->value->failed) {
    const auto at = std::ranges::find_if(
        child->entries(), [&](const Entry& e) { return e.listed() && hub_->membership.is_up(e.node); });
    const auto where = at == child->entries().end()   ? " is neither running nor failed"
                       : at->node == hub_->ctx.self() ? " is starting or stopping on this node"
                                                      : " runs on " + std::string(at->node.name());
    return {ErrorCode::moved, "'" + child_ + "'" + where};
  }
  hub_->quarantine.release(child_);
  child = hub_->registry.winner(child_);
  if (child == nullptr) return no_such_child(child_);
  return child->value->without_failure(hub_->ctx.self());
}

Progress ChangeOperation::begin() {
  if (awaits_turn(child_)) {
    if (!is_late_) return Progress::waits;
    give_up(timeout_of(metadata_ ? "change" : "restart", shortened(child_), false, false, kEarlierRequest));
    return Progress::answered;
  }
  if (!metadata_ && hub_->restart_here(child_, token_)) return Progress::answered;
  const auto value = metadata_ ? value_with_metadata() : value_without_failure();
  if (!value) return give_up(value.error()), Progress::answered;
  const auto& child = *hub_->registry.winner(child_);
  uid_ = child.uid;
  hub_->sync.set_value(uid_, *value);
  hub_->durables.edits().on_edited(child);
  return Progress::more;
}

Progress ChangeOperation::advance(std::size_t& /*budget*/) {
  if (!uid_) return begin();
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
