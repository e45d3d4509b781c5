// TurnGate: decides whether user code may start now. It is closed while this node does not know what it may
// run, and after the lease that the loop renews in every turn has expired. Workers that are due meanwhile are
// parked here. Any thread.
#pragma once

#include <atomic>
#include <utility>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/worker/executor.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

class TurnGate {
 public:
  using Cells = std::vector<CellPtr>;

  explicit TurnGate(const WorkerClock& clock) : clock_(clock) {}

  /// By order, or because nothing may run at all (no quorum): who has to stop then ends without a last turn.
  bool closed() const {
    return closed_.load(std::memory_order_relaxed) || alive_until_.load() == kNothingRuns;
  }
  bool may_run() const { return may_run(clock_.now()); }
  bool may_run(Time now) const { return !closed_.load() && now.count() < alive_until_.load(); }

  /// Differs from an earlier one: whoever has read the clock since then must read it again.
  std::int64_t deadline() const { return alive_until_.load(std::memory_order_relaxed); }

  /// Who has to stop also passes a closed gate; past the deadline even that waits.
  bool lets_pass(bool stopping) const { return lets_pass(stopping, clock_.now()); }
  bool lets_pass(bool stopping, Time now) const { return may_run(now) || (stopping && closed()); }

  /// Keeps the worker until the gate changes; false (nothing kept) if it may pass by now.
  bool park(const CellPtr& cell, bool stopping) {
    const LockGuard lock(mutex_);
    // Announced before the last look, so that set_alive_until either is seen by it or sees the announcement.
    parked_.fetch_add(1);
    if (lets_pass(stopping)) {
      parked_.fetch_sub(1);
      return false;
    }
    cells_.push_back(cell);
    return true;
  }

  // Each returns the workers to look at again.
  Cells close() {
    closed_.store(true);
    return take();
  }
  Cells open() {
    closed_.store(false);
    return take();
  }
  /// Time::min(): there is no quorum.
  Cells set_alive_until(Time deadline) {
    const auto before = alive_until_.exchange(deadline.count());
    if (deadline.count() == kNothingRuns && before != kNothingRuns) return take();
    if (parked_.load() == 0 || !may_run()) return {};
    return take();
  }
  void clear() { take(); }

 private:
  static constexpr auto kNothingRuns = Time::min().count();

  Cells take() {
    const LockGuard lock(mutex_);
    parked_.fetch_sub(cells_.size());
    return std::exchange(cells_, {});
  }

  const WorkerClock& clock_;
  std::atomic<bool> closed_{false};
  std::atomic<std::int64_t> alive_until_{kNever.count()};
  std::atomic<std::size_t> parked_{0};
  Mutex mutex_{};
  Cells cells_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
