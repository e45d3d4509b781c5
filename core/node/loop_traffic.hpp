// LoopTraffic: counts the messages that are on their way through the loop, in buckets by a hash of the
// child's id. The direct path to a child is closed while its bucket is not empty, so no message overtakes an
// earlier one. The core also enters the bucket of a child that has just moved to this node. Any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "core/base/check.hpp"
#include "core/node/command_queue.hpp"

namespace processhub::runtime {

class LoopTraffic {
 public:
  using Bucket = std::uint16_t;
  static constexpr Bucket kNone = 0xFFFF;
  static constexpr Bucket kEveryBucket = 0xFFFE;  ///< a broadcast: it may be on its way to any child
  static constexpr std::size_t kBuckets = 4096;

  static Bucket bucket_of(std::uint64_t id_hash) {
    return static_cast<Bucket>(id_hash >> 20 & (kBuckets - 1));
  }
  bool quiet(Bucket bucket) const {
    return count_[bucket].load(std::memory_order_acquire) == 0 &&
           broadcasts_.load(std::memory_order_acquire) == 0;
  }
  /// Returns the place of a message that has entered.
  Place enter_for_message(Bucket bucket) { return enter(bucket) ? Place::alone : Place::line; }
  /// True if nothing else is in this bucket.
  bool enter(Bucket bucket) {
    return bucket != kNone && counter(bucket).fetch_add(1, std::memory_order_acq_rel) == 0;
  }
  void leave(Bucket bucket) {
    if (bucket == kNone) return;
    const auto before = counter(bucket).fetch_sub(1, std::memory_order_acq_rel);
    PH_CHECK(before > 0);
  }

 private:
  std::atomic<std::uint32_t>& counter(Bucket bucket) {
    return bucket == kEveryBucket ? broadcasts_ : count_[bucket];
  }

  std::atomic<std::uint32_t> broadcasts_{0};
  std::array<std::atomic<std::uint32_t>, kBuckets> count_{};
};

}  // namespace processhub::runtime
