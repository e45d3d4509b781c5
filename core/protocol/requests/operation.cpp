#include "core/protocol/requests/operation.hpp"

#include "core/base/text/strings.hpp"

namespace processhub::protocol {

bool RequestServices::is_entity(std::string_view id) const {
  if (entity_type_in(id).empty()) return false;
  const auto* child = registry.winner(id);
  return child != nullptr ? child->is_entity()
                          : placement.facts().partitions().kind_of(id) != EntityKind::none;
}

void Operation::check_time() {
  confirmation_.expire(hub_->ctx.now);
  is_late_ = hub_->ctx.now >= deadline_;
}

bool Operation::is_confirmed() {
  if (confirmation_.is_complete(hub_->acknowledged)) return true;
  hub_->waits.await_confirmation(id_, confirmation_, hub_->acknowledged);
  return false;
}

/// A member that has lost the publication notices that with the next heartbeat.
void Operation::publish(bool awaits_members) {
  if (confirmation_.publication() != 0) return;
  confirmation_.set_publication(hub_->sync.flush_specs());
  if (awaits_members) confirmation_.await_members(hub_->ctx.now + 2 * hub_->ctx.config.heartbeat_interval);
}

bool Operation::awaits_turn(const std::string& id) {
  const bool waits = hub_->order.is_behind(id_, id);
  waits ? hub_->order.reserve(id_, id) : hub_->order.release(id_);
  return waits;
}

bool Operation::is_durable(const Uid& uid) const {
  const auto* child = hub_->registry.find(uid);
  return child != nullptr && child->durable();
}

Error Operation::timeout_of(const char* verb, const std::string& id, bool is_done, bool needs_store,
                            const std::string& wait) const {
  if (is_done)
    return {ErrorCode::timeout,
            "too few nodes confirmed the " + std::string(verb) + " of '" + id + "' in time"};
  const auto silence = needs_store ? hub_->durables.feed().silence() : std::string();
  return {ErrorCode::timeout, "'" + id + "' did not " + verb + " in time" +
                                  (wait.empty() ? "" : ": it waited for " + wait) +
                                  (silence.empty() ? "" : ", " + silence)};
}

Error no_such_child(const std::string& id) {
  return {ErrorCode::no_such_child, "no child '" + shortened(id) + "'"};
}

Error stopped_before_it_ran() { return {ErrorCode::stopped, "stopped before it ran"}; }

}  // namespace processhub::protocol
