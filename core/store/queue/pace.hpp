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

#include "processhub/time.hpp"

namespace processhub::store {

/// Urgent work waits for the batch under way, so a batch should be short. It must also be long compared with
/// its fixed cost of round trips and syncs, which the smallest batches show.
class BatchLimit {
 public:
  static constexpr std::int64_t kSmallest = 16;
  static constexpr std::int64_t kLargest = 1'000;

  std::size_t requests() const { return static_cast<std::size_t>(limit_); }
  Duration target() const {
    return std::max<Duration>(std::chrono::milliseconds(100), 5 * std::ranges::min(fixed_costs_));
  }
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

/// How much longer a backlog takes for each request in it. Only full batches count.
class DrainRate {
 public:
  /// `taken`: how many of the batch's `size` requests came from this backlog.
  void on_batch(std::int64_t taken, std::int64_t size, Duration took, Time now) {
    expire(now - took);
    if (samples_.size() == kMostSamples) samples_.erase(samples_.begin());
    samples_.push_back({taken, took, took / size});
    last_ = now;
    if (samples_.size() < kFewestSamples) return;
    // Work can fall into other batches than its cause. Too low an estimate is the lesser harm, because late
    // work is dropped.
    const std::span all(samples_);
    for_each_ = std::min(average(all), average(all.last(std::min(all.size(), kMostSamples / 3))));
  }
  void expire(Time now) {
    if (!samples_.empty() && now - last_ > kValid) *this = {};
  }
  /// Zero while the rate is unknown.
  Duration time_for(std::size_t requests) const {
    return std::chrono::duration_cast<Duration>(for_each_ * static_cast<std::int64_t>(requests));
  }

 private:
  static constexpr std::size_t kFewestSamples = 3;
  static constexpr std::size_t kMostSamples = 36;
  static constexpr Duration kValid = std::chrono::seconds(5);
  struct Sample {
    std::int64_t taken = 0;
    Duration took{};
    Duration for_each{};
  };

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
};

}  // namespace processhub::store
