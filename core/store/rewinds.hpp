// Rewinds: how often a store has gone back behind what this node wrote, as when a copy is restored while
// nodes run. Each look leaves its time in the row of its node, and the next one expects it there.
#pragma once

#include <cstdint>
#include <utility>

#include "core/store/referee.hpp"

namespace processhub::store {

class Rewinds {
 public:
  /// What a look found and what it leaves, by the store's calendar, in µs.
  struct Times {
    std::uint64_t own = 0;     ///< 0: the node has no row
    std::uint64_t newest = 0;  ///< of all nodes
    std::uint64_t now = 0;
  };

  /// `node`: whose row it is. A node that may run no children polls without its name.
  std::uint64_t count(NodeId node, const Times& times) {
    if (std::exchange(node_, node) != node) left_ = 0;
    constexpr auto kAlive = static_cast<std::uint64_t>(Referee::kAlive.count());
    const bool forgotten = times.own == 0 && times.newest >= left_ + kAlive;  // by another node, as silent
    if (times.own < left_ && !forgotten) ++count_;
    left_ = times.now;
    return count_;
  }

 private:
  NodeId node_{};
  std::uint64_t left_ = 0;
  std::uint64_t count_ = 0;
};

}  // namespace processhub::store
