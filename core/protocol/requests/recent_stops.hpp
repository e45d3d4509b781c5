// RecentStops: the ids that were stopped on this node, or finished here, in the last minutes. A child whose
// start has crossed the stop of its parent is recognised by this, and ends too. Loop thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>
#include <utility>

#include "core/base/containers.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class RecentStops {
 public:
  static constexpr Duration kKept = std::chrono::minutes(10);

  explicit RecentStops(bool wanted) : wanted_(wanted) {}
  void add(std::string_view id, Time now) {
    if (!wanted_) return;
    expire(now);
    newer_.insert(local_hash(id));
  }
  /// A child of this id lives again.
  void remove(std::string_view id) {
    if (newer_.empty() && older_.empty()) return;
    newer_.erase(local_hash(id));
    older_.erase(local_hash(id));
  }
  bool contains(std::string_view id) const {
    return newer_.contains(local_hash(id)) || older_.contains(local_hash(id));
  }
  /// A stop has removed this child. Unlike its id, that is remembered when another child takes the id, but
  /// only for the latest stops.
  void add_child(const Uid& uid, Time now) {
    constexpr std::size_t kMostChildren = 50'000;
    expire(now);
    if (newer_children_.size() == kMostChildren) older_children_ = std::exchange(newer_children_, {});
    newer_children_.insert(uid.hash());
  }
  bool contains_parent_of(const SpecRecord& child) const {
    return child.parent_hash != 0 &&
           (newer_children_.contains(child.parent_hash) || older_children_.contains(child.parent_hash));
  }
  void expire(Time now) {
    if (now - since_ < kKept) return;
    older_ = std::exchange(newer_, {});
    older_children_ = std::exchange(newer_children_, {});
    since_ = now;
  }

 private:
  const bool wanted_;
  CompactSet<std::uint64_t> newer_{};
  CompactSet<std::uint64_t> older_{};
  HashSet<std::uint64_t> newer_children_{};
  HashSet<std::uint64_t> older_children_{};
  Time since_{};
};

}  // namespace processhub::protocol
