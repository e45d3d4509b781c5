// AwaitedErasures: durable children that another node has removed, until the store says that they are erased.
// That node may end before the store has heard of it. The row would then keep the id, and start the child
// again when all nodes have ended.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "core/protocol/wire/messages.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

class AwaitedErasures {
 public:
  using Spec = std::shared_ptr<const SpecRecord>;

  void add(const Spec& spec, Time now) {
    specs_.emplace(spec->uid, spec);
    order_.emplace_back(now, spec->uid);
  }
  void on_erased(const Uid& uid) {
    specs_.erase(uid);
    under_way_ = true;
  }
  /// After each look: those that this node erases itself. While erasures come, the others likely follow.
  std::vector<Spec> take_overdue(Time now) {
    const auto patience = std::exchange(under_way_, false) ? kWhileOthersCome : kPatience;
    std::vector<Spec> overdue;
    for (std::size_t n = 0; n < kAtOnce && !order_.empty(); ++n, order_.pop_front()) {
      const auto& [since, uid] = order_.front();
      const auto found = specs_.find(uid);
      if (found == specs_.end()) continue;
      if (now - since < patience) break;
      overdue.push_back(std::move(specs_.extract(found).mapped()));
    }
    return overdue;
  }

 private:
  static constexpr Duration kPatience = std::chrono::milliseconds(500);
  static constexpr Duration kWhileOthersCome = std::chrono::minutes(1);
  static constexpr std::size_t kAtOnce = 2'000;  ///< more than a look brings

  std::map<Uid, Spec> specs_{};
  std::deque<std::pair<Time, Uid>> order_{};
  bool under_way_ = false;
};

}  // namespace processhub::protocol
