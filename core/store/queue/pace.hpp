// What RequestQueue learns from the duration of its batches: how large a batch may be, and how fast a
// backlog drains.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/store/queue/asked.hpp"
#include "processhub/time.hpp"

namespace processhub::store {

/// Urgent work waits for the batch under way, so a batch should be short. It must also be long compared with
/// its fixed cost of round trips and syncs, which the smallest batches show.
class BatchLimit {
 public:
  static constexpr std::int64_t kSmallest = 16;
  static constexpr std::int64_t kLargest = 1'000;
  static constexpr Duration kTarget = std::chrono::milliseconds(100);

  std::size_t requests() const { return static_cast<std::size_t>(limit_); }
  Duration target() const { return std::max(kTarget, 5 * std::ranges::min(fixed_costs_)); }
  void on_batch(std::int64_t size, Duration took) {
    if (size <= kSmallest) fixed_costs_ = {took, fixed_costs_[0], fixed_costs_[1]};
    if (2 * size < limit_ && (size <= kSmallest || 2 * took < target())) return;
    const auto fitting = size * target() / std::max(took, Duration(1));
    limit_ = std::clamp(fitting, kSmallest, kLargest);
  }

 private:
  std::int64_t limit_ = kLargest;
  std::array<Duration, 3> fixed_costs_{};  ///< the latest
};

/// How much longer a backlog takes for each unit of its weight. Only full batches count.
///
/// Requests of equal weight can differ in cost, for example by a trigger. So the rate says little about a
/// burst, which is work that more than doubles a backlog during one batch. A burst is measured by itself,
/// once the requests ahead of it are done.
class DrainRate {
 public:
  struct Sample {
    Weight taken = 0;  ///< from this backlog
    Duration took{};
    std::chrono::nanoseconds for_each{};  ///< unit of the whole batch
  };

  /// `left`: the backlog after the batch. During overload nothing is a burst, or each wave of it would pass.
  void on_batch(const Sample& sample, Weight left, bool is_overloaded, Time now) {
    expire(now - sample.took);
    last_ = now;
    allows_burst_ = !is_overloaded;
    const auto rate = std::max(for_each_, sample.for_each);
    const bool meets_burst = !has_burst_ && !samples_.empty() && rate * left > limit_at(rate);
    has_burst_ = allows_burst_ && (has_burst_ || meets_burst);
    if (meets_burst) samples_.clear();
    if (has_burst_ && known_ > 0) {
      known_ = std::clamp<Weight>(known_ - sample.taken, 0, left);
      return;
    }
    if (samples_.size() == kMostSamples) samples_.erase(samples_.begin());
    samples_.push_back(sample);
    has_burst_ = has_burst_ && samples_.size() < kFewestSamples;
    if (!has_burst_) known_ = left;
    if (samples_.size() < kFewestSamples) return;
    // Work can fall into other batches than its cause. Too low an estimate is the lesser harm, because late
    // work is dropped.
    const std::span all(samples_);
    for_each_ = std::min(average(all), average(all.last(std::min(all.size(), kMostSamples / 3))));
  }
  void expire(Time now) {
    if (last_ != Time() && now - last_ > kValid) *this = {};
  }
  /// Zero while the rate is unknown.
  Duration time_for(Weight backlog) const {
    return std::chrono::duration_cast<Duration>(std::min(for_each_ * backlog, limit_at(for_each_)));
  }

 private:
  static constexpr std::size_t kFewestSamples = 3;
  static constexpr std::size_t kMostSamples = 36;
  static constexpr Duration kValid = std::chrono::seconds(5);
  static constexpr Duration kSmallestBurst = std::chrono::seconds(1);

  /// What would take longer is a burst.
  std::chrono::nanoseconds limit_at(std::chrono::nanoseconds rate) const {
    if (!allows_burst_) return std::chrono::nanoseconds::max();
    return std::max<std::chrono::nanoseconds>(kSmallestBurst, 2 * known_ * rate);
  }

  /// The slowest batch may have met an outage, which says nothing about capacity.
  static std::chrono::nanoseconds average(std::span<const Sample> samples) {
    const auto slowest = std::ranges::max(samples, {}, &Sample::for_each);
    Sample sum{-slowest.taken, -slowest.took};
    for (const auto& sample : samples) sum = {sum.taken + sample.taken, sum.took + sample.took};
    return std::chrono::nanoseconds(sum.took) / std::max<std::int64_t>(sum.taken, 1);
  }

  std::vector<Sample> samples_{};
  std::chrono::nanoseconds for_each_{};
  Time last_{};
  Weight known_ = 0;  ///< of the backlog, without a burst
  bool allows_burst_ = true;
  bool has_burst_ = false;  ///< that is not measured yet
};

}  // namespace processhub::store
