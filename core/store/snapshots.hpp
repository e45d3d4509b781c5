// An export reads all its pages in one read-only transaction. OpenSnapshots keeps those transactions between
// two pages, and ends those whose reader has gone: they keep the database from reusing space.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "core/base/mutex.hpp"
#include "core/store/store.hpp"

namespace processhub::store {

/// Any thread.
class OpenSnapshots {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t kMost = 4;

  bool full() const {
    const LockGuard lock(mutex_);
    return open_.size() >= kMost;
  }
  /// `number`: 0 for a new one. Returns its number.
  std::uint64_t put(std::uint64_t number, std::unique_ptr<Snapshot> snapshot) {
    const LockGuard lock(mutex_);
    if (number == 0) number = ++last_;
    open_[number] = {std::move(snapshot), Clock::now()};
    return number;
  }
  /// Null: it has ended.
  std::unique_ptr<Snapshot> take(std::uint64_t number) {
    const LockGuard lock(mutex_);
    auto found = open_.extract(number);
    return found ? std::move(found.mapped().first) : nullptr;
  }
  void end_idle(Clock::time_point now) {
    const LockGuard lock(mutex_);
    std::erase_if(open_, [&](const auto& one) { return now - one.second.second > std::chrono::minutes(1); });
  }

 private:
  mutable Mutex mutex_{};
  std::map<std::uint64_t, std::pair<std::unique_ptr<Snapshot>, Clock::time_point>> open_
      PH_GUARDED_BY(mutex_){};
  std::uint64_t last_ PH_GUARDED_BY(mutex_) = 0;
};

}  // namespace processhub::store
