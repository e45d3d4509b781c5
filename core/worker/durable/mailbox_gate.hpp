// MailboxGate: decides whether a call that has waited in a durable worker's mailbox is still worth its
// handler and its save. It judges by the wait that has happened, so it needs no estimate of either. Turns of
// the worker only.
#pragma once

#include <algorithm>

#include "core/api/queue_delay.hpp"

namespace processhub::runtime {

class MailboxGate {
 public:
  struct Call {
    Time queued{};
    Time deadline{};
    bool is_last = false;  ///< nothing waits behind it, so it costs nobody else anything
  };

  /// The calls that were waiting when overload began keep all of their time: the cause may have been an
  /// outage.
  bool admits(const Call& call, Time now) {
    if (call.is_last) return outlasted_ = {}, true;
    const auto patience = call.deadline - call.queued;
    const QueueDelay delay{now - call.queued, patience / 10, call.queued > since_ ? outlasted_ : Duration(0)};
    if (delay.exceeds(patience)) {
      if (outlasted_ == Duration(0)) since_ = now;
      outlasted_ = std::max(outlasted_, patience);
    } else if (delay.waiting < outlasted_ / 100) {
      outlasted_ = {};
    }
    return delay.admits(patience);
  }

 private:
  Duration outlasted_{};  ///< as in QueueDelay
  Time since_{};
};

}  // namespace processhub::runtime
