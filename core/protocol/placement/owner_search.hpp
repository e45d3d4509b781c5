// OwnerSearch: after a change of the view the owners of all children are found again, a slice at a time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/placement/owners/owner_selector.hpp"
#include "core/protocol/placement/rebalancer.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

class OwnerSearch {
 public:
  OwnerSearch(Context& context, Registry& registry, const OwnerSelector& owners, Rebalancer& rebalancer)
      : ctx_(context), registry_(registry), owners_(owners), rebalancer_(rebalancer) {}

  /// From the first child again, once the view was looked at. False: it was under way already.
  bool restart() {
    view_changed_ = true;
    cursor_ = 0;
    return !std::exchange(running_, true);
  }
  /// Whether to look at the view now. In gossip mode a burst of changes is looked at at its begin, then ever
  /// more at a time, and when all agree: when a large cluster boots or heals, its members come one by one,
  /// and nothing moves before that.
  bool look(bool agreed) {
    if (!view_changed_ || (ctx_.gossips() && ctx_.now < look_due_ && !agreed)) return false;
    view_changed_ = false;
    const bool goes_on = ctx_.now < look_due_ + kPause;
    look_pause_ = goes_on ? std::min(std::max(2 * look_pause_, kPause), kLongestPause) : kPause;
    look_due_ = ctx_.now + look_pause_;
    return true;
  }

  bool running() const { return running_; }
  bool has_work() const { return running_ && !view_changed_; }
  Time next_deadline() const { return view_changed_ ? look_due_ : kNever; }

  /// The next children; true if these were the last ones. What `visit` does may make it begin again.
  template <class Visit>
  bool visit(std::size_t count, Visit visit) {
    const auto end = std::min<std::size_t>(registry_.slot_end(), cursor_ + count);
    while (cursor_ < end && !view_changed_)
      if (auto* child = registry_.at(cursor_++)) visit(*child);
    if (cursor_ < registry_.slot_end() || view_changed_) return false;
    running_ = false;
    return true;
  }
  /// True if its owners are others now.
  bool renew(Child& child, bool placed_anew) {
    owners_.find(child, placed_anew, found_);
    if (std::equal(found_.begin(), found_.end(), child.owners().begin(), child.owners().end())) return false;
    rebalancer_.count(child, false);
    registry_.set_owners(child, found_);
    rebalancer_.count(child, true);
    return true;
  }

 private:
  static constexpr Duration kPause = std::chrono::milliseconds(20);
  static constexpr Duration kLongestPause = std::chrono::milliseconds(160);

  Context& ctx_;
  Registry& registry_;
  const OwnerSelector& owners_;
  Rebalancer& rebalancer_;
  bool running_ = false;
  bool view_changed_ = false;  ///< and was not looked at yet
  Time look_due_{};            ///< not before, unless all agree
  Duration look_pause_{};
  Slot cursor_ = 0;
  std::vector<NodeId> found_{};
};

}  // namespace processhub::protocol
