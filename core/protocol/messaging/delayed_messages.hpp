// DelayedMessages: asks the store to move delayed messages into their inboxes when they are due.
// A node does so for the partitions that it polls. It also does for the short delays that it has
// stored itself, because these can end before the owner's next poll. Loop thread.
#pragma once

#include <cstdint>
#include <set>
#include <utility>

#include "core/protocol/context.hpp"
#include "core/protocol/placement/placement.hpp"

namespace processhub::protocol {

class DelayedMessages {
 public:
  DelayedMessages(Context& context, const Placement& placement) : ctx_(context), placement_(placement) {}

  void on_counted(const store::Totals& totals);
  /// This node has stored the message.
  void on_stored(const store::Message& message);
  void on(const store::DeliverDue& asked, const store::DeliverDue::Answer& answer);
  void tick();
  Time next_deadline() const;

 private:
  void wait_beyond_horizon();

  Context& ctx_;
  const Placement& placement_;
  std::set<std::pair<Time, std::uint32_t>> short_delays_{};  ///< when they end, and their partitions
  Time next_ = kNever;                                       ///< for the partitions that this node polls
  bool store_has_any_ = false;
  bool asking_ = false;
};

}  // namespace processhub::protocol
