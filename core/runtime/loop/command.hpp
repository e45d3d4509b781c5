// One thing another thread wants of the loop: an event for the core, how its answer ends, and which order it
// is part of.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "core/base/check.hpp"
#include "core/protocol/event.hpp"
#include "core/runtime/calls/open_answers.hpp"
#include "core/runtime/loop/command_queue.hpp"

namespace processhub::runtime {

/// Messages to a child that are still on their way through the loop, counted by a hash of its id. While there
/// are any, nobody takes the direct path to that child: a later message must not overtake an earlier one of
/// the same sender. The core closes buckets, too, while messages for a child that has moved here are under
/// way.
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

struct Command {
  protocol::Event event{};
  protocol::Token token = 0;  ///< the one in the event, if it is answered
  Answer answer{};
  LoopTraffic::Bucket bucket = LoopTraffic::kNone;
  Place place = Place::fence;  ///< of those without a bucket of their own
};

using Commands = CommandQueue<Command>;

}  // namespace processhub::runtime
