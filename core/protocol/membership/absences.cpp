#include "core/protocol/membership/absences.hpp"

#include <algorithm>
#include <utility>

#include "core/base/mutation.hpp"

namespace processhub::protocol {

bool has_default_name(const MemberRecord& record) {
  if (record.has_default_name) return *record.has_default_name;
  // ROLLS_WITH_0_5: its nodes do not say so. Their default name is HOST-PID-NUMBER.
  auto name = record.id.name();
  for (int numbers = 0; numbers < 2; ++numbers) {
    const auto dash = name.find_last_not_of("0123456789");
    if (dash == std::string_view::npos || dash + 1 == name.size() || name[dash] != '-') return false;
    name = name.substr(0, dash);
  }
  return true;
}

Time Absences::gone_since(NodeId node) const {
  if (members_.is_up(node)) return kNever;
  if (node.name() == ctx_.self().name() || members_.superseded(node)) return Time::min();
  const auto found = absent_.find(node);
  return found == absent_.end() ? kNever : found->second.gone_at;
}

bool Absences::is_name_gone(std::string_view name) const {
  const auto first = std::ranges::find(absent_, name, [](const auto& one) { return one.first.name(); });
  return first != absent_.end() && name != ctx_.self().name() &&
         members_.up_life_of(first->first) == nullptr && expected(name).empty();
}

bool Absences::is_unlisted(NodeId node) const {
  const auto found = absent_.find(node);
  return members_.superseded(node) || (found != absent_.end() && found->second.is_unlisted);
}

std::vector<NodeId> Absences::expected(std::string_view name) const {
  std::vector<NodeId> found;
  for (const auto& [node, absence] : absent_)
    if (node.name() == name && !is_gone(node)) found.push_back(node);
  return found;
}

void Absences::expect(NodeId node) {
  if (members_.up_life_of(node) == nullptr && node != ctx_.self() && !is_gone(node))
    absent_.try_emplace(node);
}

void Absences::set_gone_at(NodeId node, Time when) {
  if (members_.is_up(node) || is_gone(node) || mutated(Mutation::nobody_is_gone)) return;
  auto& gone_at = absent_[node].gone_at;
  gone_at = std::min(gone_at, when);
  due_ = std::min(due_, gone_at);
}

void Absences::on_left(NodeId node) { set_gone_at(node, ctx_.now + patience_after_leave()); }

bool Absences::give_up(NodeId node) {
  const bool was_gone = is_gone(node);
  set_gone_at(node, ctx_.now);
  return !was_gone && is_gone(node);
}

std::vector<NodeId> Absences::find_superseded() const {
  std::vector<NodeId> found;
  for (const auto& [node, absence] : absent_) {
    const auto* member = members_.find(node);
    if (member == nullptr || is_gone(node) || !has_default_name(member->record)) continue;
    const auto& address = member->record.router;
    const bool has_answered_no_probe = member->liveness != Liveness::known;
    if (address == ctx_.identity.router_endpoint || (has_answered_no_probe && members_.up_at(address)))
      found.push_back(node);
  }
  return found;
}

std::vector<NodeId> Absences::take_gone() {
  std::vector<NodeId> gone;
  if (ctx_.now < due_) return gone;
  due_ = kNever;
  for (auto& [node, absence] : absent_) {
    if (ctx_.now < absence.gone_at)
      due_ = std::min(due_, absence.gone_at);
    else if (!std::exchange(absence.is_reported, true))
      gone.push_back(node);
  }
  changes_ += gone.size();
  return gone;
}

/// A node that was no member here is dropped when all that referred to it has had time to change.
bool Absences::purge() {
  const auto long_ago = ctx_.now - patience_after_leave();
  std::erase_if(absent_, [&](const auto& one) {
    return members_.superseded(one.first) ||
           (members_.find(one.first) == nullptr && one.second.gone_at < long_ago);
  });
  bool has_changed = false;
  for (auto& [node, absence] : absent_)
    if (absence.is_reported && !std::exchange(absence.is_unlisted, true)) has_changed = true;
  return has_changed;
}

}  // namespace processhub::protocol
