// EarlyRequests: the children that others asked for before this node knew the new view. Whoever sees a view a
// moment earlier asks a moment too early, in as many messages as it takes.
#pragma once

#include <cstddef>
#include <map>
#include <utility>

#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class EarlyRequests {
 public:
  bool empty() const { return asked_.empty(); }
  /// What is asked for again is kept once.
  void keep(NodeId from, const UidEpoch& item) { asked_[from][item.uid] = item; }
  void forget(NodeId from) { asked_.erase(from); }

  /// At most so many children, all for one node. Not while empty().
  std::pair<NodeId, MoveRequest> take(std::size_t most) {
    const auto from = asked_.begin()->first;
    auto& items = asked_.begin()->second;
    MoveRequest request;
    for (; !items.empty() && request.items.size() < most; items.erase(items.begin()))
      request.items.push_back(items.begin()->second);
    if (items.empty()) forget(from);
    return {from, std::move(request)};
  }

 private:
  std::map<NodeId, std::map<Uid, UidEpoch>> asked_{};
};

}  // namespace processhub::protocol
