// QueueDelay: the rule of admission, for the store's queue and for the mailbox of a durable worker. A burst
// may use all of its callers' patience. A backlog that has outgrown it is overload, in which a long queue
// adds only latency: until the backlog is gone, such callers are admitted only to a short one.
#pragma once

#include <chrono>

#include "processhub/time.hpp"

namespace processhub {

struct QueueDelay {
  static constexpr Duration kStanding = std::chrono::milliseconds(750);

  Duration waiting{};    ///< in the queue
  Duration service{};    ///< after that
  Duration outlasted{};  ///< the longest patience that this backlog has exceeded

  bool exceeds(Duration patience) const { return waiting + service > patience; }
  bool admits(Duration patience) const {
    return !exceeds(patience) && (patience > outlasted + outlasted / 4 || waiting <= kStanding);
  }
};

}  // namespace processhub
