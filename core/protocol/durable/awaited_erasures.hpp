// AwaitedErasures: durable children that another node has removed, until the store says that they are erased.
// That node may end before the store has heard of it. The row would then keep the id, and start the child
// again when all nodes have ended.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/protocol/wire/messages.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

class AwaitedErasures {
 public:
  void add(const SpecPtr& spec, Time now) {
    if (specs_.emplace(spec->uid, spec).second) ids_.insert(spec->spec.id);
    order_.emplace_back(now, spec->uid);
  }
  void on_erased(const Uid& uid) {
    if (const auto found = specs_.find(uid); found != specs_.end()) take(found);
    under_way_ = true;
  }
  bool has(std::string_view id) const { return ids_.contains(id); }
  /// After each look: those that this node erases itself. While erasures come, the others likely follow.
  std::vector<SpecPtr> take_overdue(Time now) {
    const auto patience = std::exchange(under_way_, false) ? kWhileOthersCome : kPatience;
    std::vector<SpecPtr> overdue;
    for (std::size_t n = 0; n < kAtOnce && !order_.empty(); ++n, order_.pop_front()) {
      const auto& [since, uid] = order_.front();
      const auto found = specs_.find(uid);
      if (found == specs_.end()) continue;
      if (now - since < patience) break;
      overdue.push_back(take(found));
    }
    return overdue;
  }

 private:
  static constexpr Duration kPatience = std::chrono::milliseconds(500);
  static constexpr Duration kWhileOthersCome = std::chrono::minutes(1);
  static constexpr std::size_t kAtOnce = 2'000;  ///< more than a look brings

  SpecPtr take(std::map<Uid, SpecPtr>::iterator found) {
    const auto& id = found->second->spec.id;
    auto own = ids_.lower_bound(id);
    while (own->data() != id.data()) ++own;
    ids_.erase(own);
    return std::move(specs_.extract(found).mapped());
  }

  std::map<Uid, SpecPtr> specs_{};
  std::multiset<std::string_view> ids_{};  ///< of these, which keep them
  std::deque<std::pair<Time, Uid>> order_{};
  bool under_way_ = false;
};

}  // namespace processhub::protocol
