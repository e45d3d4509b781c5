// SubscriptionGaps: compares this node's durable subscriptions with those that the members offer. Only the
// publisher's node sends the copies, so a member that lacks a subscription loses its matches. Loop thread.
#pragma once

#include <string>
#include <vector>

#include "core/protocol/membership/membership.hpp"
#include "core/protocol/placement/owners/partition_owners.hpp"
#include "core/protocol/topics/loss_meter.hpp"

namespace processhub::protocol {

class SubscriptionGaps {
 public:
  SubscriptionGaps(Context& context, const Subscriptions& own, const Membership& membership,
                   const PartitionOwners& partitions, LossMeter& meter)
      : ctx_(context), own_(own), membership_(membership), partitions_(partitions), meter_(meter) {}

  void on_member_up(NodeId node);
  /// An error: a member that is up or may return has a subscription that this node lacks.
  Result<void> check_complete();
  /// Counts the copies that the node of this publication has not sent. One node counts for all.
  void count_unsent(NodeId publisher, const TopicNews& news);
  void list(std::vector<Concern>& out) const;

 private:
  bool may_return(NodeId node) const;

  Context& ctx_;
  const Subscriptions& own_;
  const Membership& membership_;
  const PartitionOwners& partitions_;
  LossMeter& meter_;
  std::vector<NodeId> with_more_{};  ///< members that have a subscription that this node lacks
};

}  // namespace processhub::protocol
