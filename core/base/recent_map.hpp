// RecentMap: remembers each entry for at least a given time after its last use, and for about twice as long
// at most. It expires all old entries at once, so an entry needs no timer. One thread.
#pragma once

#include <algorithm>
#include <utility>

#include "core/base/containers.hpp"
#include "processhub/time.hpp"

namespace processhub {

template <class Key, class Value>
class RecentMap {
 public:
  explicit RecentMap(Duration at_least) : period_(at_least) {}

  /// Creates it if there is none. Valid until the next call.
  Value& use(const Key& key, Time now) {
    period_ends_ = std::min(period_ends_, now + period_);
    const auto [entry, is_new] = recent_.try_emplace(key);
    if (const auto before = is_new ? older_.find(key) : older_.end(); before != older_.end())
      entry->second = std::move(before->second);
    return entry->second;
  }
  /// Removes it. An empty value if there is none.
  Value take(const Key& key) {
    auto newest = recent_.extract(key);
    auto before = older_.extract(key);
    return newest ? std::move(newest.mapped()) : before ? std::move(before.mapped()) : Value();
  }
  bool contains(const Key& key) const { return recent_.contains(key) || older_.contains(key); }
  bool empty() const { return recent_.empty() && older_.empty(); }
  void expire(Time now) {
    if (now < period_ends_) return;
    older_ = std::exchange(recent_, {});
    period_ends_ = older_.empty() ? kNever : now + period_;
  }
  Time next_deadline() const { return period_ends_; }

 private:
  const Duration period_;
  Time period_ends_ = kNever;
  HashMap<Key, Value> recent_{};
  HashMap<Key, Value> older_{};
};

}  // namespace processhub
