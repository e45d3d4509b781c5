#include "core/protocol/placement/move_deferrals.hpp"

#include <algorithm>
#include <utility>

namespace processhub::protocol {

Time MoveDeferrals::limit_of(const Asked& asked) const {
  return std::min<Time>(asked.since + ctx_.config.max_move_delay, exit_limit_);
}

void MoveDeferrals::set_exiting(bool exiting) {
  exit_limit_ = exiting ? std::min<Time>(exit_limit_, ctx_.now + ctx_.config.drain_timeout / 2) : kNever;
}

bool MoveDeferrals::lets_go(LocalChild& child, NodeId to) {
  auto& asked = asked_.try_emplace(child.uid, Asked{to, ctx_.now}).first->second;
  asked.to = to;
  const bool time_is_up = ctx_.now >= limit_of(asked);
  child.consented = std::exchange(asked.consents, false) && !time_is_up;
  if (time_is_up && std::exchange(asked.defers, false)) {
    const std::string limit = ctx_.now >= exit_limit_ ? "its node is leaving" : "max_move_delay has passed";
    ctx_.note(LogPart::moves, LogLevel::warn, "cannot defer its move any longer: " + limit,
              child.spec->spec.id);
  }
  if (time_is_up || child.consented) return true;
  ctx_.emit(effect::AskToMove{child.serial});
  return false;
}

NodeId MoveDeferrals::on_answer(const LocalChild& child, bool consents) {
  const auto found = asked_.find(child.uid);
  if (found == asked_.end()) return {};
  auto& asked = found->second;
  asked.consents = consents;
  if (consents) return asked.to;
  if (!std::exchange(asked.defers, true))
    ctx_.note(LogPart::moves, LogLevel::info, "defers its move to " + asked.to.str(), child.spec->spec.id);
  return {};
}

std::string MoveDeferrals::describe(const Uid& uid) const {
  const auto found = asked_.find(uid);
  if (found == asked_.end() || !found->second.defers) return {};
  const auto& asked = found->second;
  const auto seconds = [](Duration time) {
    return std::to_string(std::chrono::floor<std::chrono::seconds>(std::max(time, Duration(0))).count()) +
           " s";
  };
  return "its worker has deferred the move to " + std::string(asked.to.name()) + " for " +
         seconds(ctx_.now - asked.since) + " (may_move), and may for another " +
         seconds(limit_of(asked) - ctx_.now);
}

}  // namespace processhub::protocol
