#include "core/protocol/requests/stopping_children.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace processhub::protocol {

bool is_listed(const Child& child, const Membership& membership) {
  return std::ranges::any_of(child.entries(),
                             [&](const Entry& e) { return e.listed() && membership.is_up(e.node); });
}

void StoppingChildren::on_child_going(const Child& child) {
  const auto& parent = child.spec->spec.kind->parent;
  if (parent.empty() || !is_listed(child, membership_)) return;
  auto& group = by_parent_[parent];
  group.children.push_back(child.uid);
  group.last_removal = ctx_.now;
}

void StoppingChildren::on_joined() {
  if (std::exchange(has_joined_, true)) return;
  of_unknown_parent_.last_removal = ctx_.now;
  for (Slot slot = 0; slot < registry_.slot_end(); ++slot)
    if (const auto* child = registry_.at(slot);
        child != nullptr && !child->spec && registry_.seen().contains(child->uid))
      of_unknown_parent_.children.push_back(child->uid);
}

/// Drops the stopped children at the front.
bool StoppingChildren::has_running(Group& group) {
  for (auto& children = group.children; !children.empty(); children.pop_front())
    if (const auto* child = registry_.find(children.front());
        child != nullptr && is_listed(*child, membership_))
      return true;
  return false;
}

bool StoppingChildren::has_children_of(const std::string& parent) {
  const auto found = by_parent_.find(parent);
  return found != by_parent_.end() && has_running(found->second);
}

Uid StoppingChildren::blocker_of(const std::string& parent, bool is_durable) {
  if (has_children_of(parent)) return by_parent_.at(parent).children.front();
  const bool waits = is_durable && has_running(of_unknown_parent_) && is_recent(of_unknown_parent_);
  return waits ? of_unknown_parent_.children.front() : Uid();
}

void StoppingChildren::tick() {
  if (ctx_.now < next_purge_) return;
  next_purge_ = ctx_.now + std::chrono::milliseconds(100);
  has_running(of_unknown_parent_);
  for (auto at = by_parent_.begin(); at != by_parent_.end();)
    at = has_running(at->second) ? std::next(at) : by_parent_.erase(at);
}

}  // namespace processhub::protocol
