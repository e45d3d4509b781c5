// PublishedState: state that the loop changes and any thread reads. The loop never waits for a reader: if one
// holds the lock, the change is left for the next thread that takes it.
#pragma once

#include <functional>
#include <utility>

#include "core/base/lock_free_inbox.hpp"
#include "core/base/mutex.hpp"

namespace processhub::runtime {

template <class State>
class PublishedState {
 public:
  /// One thread. Every read that begins later sees the result of apply(state, args...).
  template <class Apply, class... Args>
  void change(Apply apply, const Args&... args) {
    if (mutex_.try_lock()) {
      const LockGuard lock(mutex_, std::adopt_lock);
      return apply(current(), args...);
    }
    Change later = [=](State& state) { apply(state, args...); };
    pending_.add(later);
  }

  /// Returns a copy of what look(state) returns. It waits for other readers only if a change is pending.
  template <class Look>
  auto read(Look look) const {
    if (!pending_.empty()) {
      const LockGuard lock(mutex_);
      current();
    }
    const SharedLock lock(mutex_);
    return std::invoke(look, std::as_const(state_));
  }

 private:
  using Change = std::function<void(State&)>;

  State& current() const PH_REQUIRES(mutex_) {
    auto* const state = &state_;
    pending_.take([state](const Change& apply) { apply(*state); });
    return state_;
  }

  mutable SharedMutex mutex_{};
  mutable State state_ PH_GUARDED_BY(mutex_){};
  mutable LockFreeInbox<Change> pending_{};
};

}  // namespace processhub::runtime
