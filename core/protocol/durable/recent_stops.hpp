// RecentStops: the ids that were stopped on this node, or finished here, in the last minutes. A durable child
// whose start has crossed the stop of its parent is recognised by this, and ends too. Loop thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>
#include <utility>

#include "core/base/containers.hpp"
#include "core/base/hash.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

class RecentStops {
 public:
  static constexpr Duration kKept = std::chrono::minutes(10);

  explicit RecentStops(bool wanted) : wanted_(wanted) {}
  void add(std::string_view id, Time now) {
    if (!wanted_) return;
    expire(now);
    newer_.insert(hash64(id));
  }
  /// A child of this id lives again.
  void remove(std::string_view id) {
    if (newer_.empty() && older_.empty()) return;
    newer_.erase(hash64(id));
    older_.erase(hash64(id));
  }
  bool contains(std::string_view id) const {
    return newer_.contains(hash64(id)) || older_.contains(hash64(id));
  }
  void expire(Time now) {
    if (now - since_ < kKept) return;
    older_ = std::exchange(newer_, {});
    since_ = now;
  }

 private:
  const bool wanted_;
  CompactSet<std::uint64_t> newer_{};
  CompactSet<std::uint64_t> older_{};
  Time since_{};
};

}  // namespace processhub::protocol
