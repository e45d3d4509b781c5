// ChildQueue: the children to be judged, each once, and those that cannot be decided yet, which are judged
// again soon.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>

#include "core/protocol/context.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

class ChildQueue {
 public:
  bool empty() const { return ready_.empty() && due_ == 0; }
  std::size_t waiting() const { return waiting_.size(); }

  void push(Child& child) {
    if (child.queued) return;
    child.queued = true;
    ready_.push_back(child.slot);
  }
  /// Null: that one is gone, or there is none.
  Child* pop(Registry& registry) {
    if (ready_.empty()) return nullptr;
    auto* child = registry.at(ready_.front());
    ready_.pop_front();
    if (child == nullptr || !child->queued) return nullptr;
    child->queued = false;
    return child;
  }

  void wait(Child& child, Time now) {
    if (!child.waiting) waiting_.push_back(child.uid);
    child.waiting = true;
    if (retry_due_ == kNever) wake(now);
  }
  /// Those that wait longest, at most so many, are to be judged again: next_due() gives them.
  void end_wait(std::size_t most) { due_ = std::max(due_, std::min(most, waiting_.size())); }
  bool has_due() const { return due_ > 0; }
  /// Null: that one is gone.
  Child* next_due(Registry& registry) {
    auto* child = registry.find(waiting_.front());
    waiting_.pop_front();
    --due_;
    if (child != nullptr) child->waiting = false;
    return child;
  }

  /// When those that wait are judged again.
  Time retry_due() const { return retry_due_; }
  void wake(Time now) { retry_due_ = now + std::chrono::milliseconds(100); }
  void rest() { retry_due_ = kNever; }

 private:
  std::deque<Slot> ready_{};
  std::deque<Uid> waiting_{};
  std::size_t due_ = 0;  ///< the first so many have waited
  Time retry_due_{kNever};
};

}  // namespace processhub::protocol
