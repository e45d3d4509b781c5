#include "core/protocol/topics/subscription_gaps.hpp"

#include <algorithm>

#include "core/base/mutation.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::protocol {

void SubscriptionGaps::on_member_up(NodeId node) {
  const auto is_own = [this](std::uint64_t offer) { return offers(ctx_.identity.types, offer); };
  std::erase_if(with_more_, [&](NodeId other) { return other == node || !may_return(other); });
  if (!std::ranges::all_of(subscription_offers(membership_.members().at(node).record.types), is_own))
    with_more_.push_back(node);
}

/// A member that is down may be on the other side of a network partition, and one that has left may restart.
bool SubscriptionGaps::may_return(NodeId node) const {
  const auto member = membership_.members().find(node);
  return member != membership_.members().end() && !member->second.forgotten &&
         (!membership_.has_left(node) || membership_.said_leave(node));
}

Result<void> SubscriptionGaps::check_complete() {
  const auto other = std::ranges::find_if(with_more_, [this](NodeId node) { return may_return(node); });
  if (other == with_more_.end() || mutated(Mutation::confirms_without_subscription)) return {};
  return {ErrorCode::refused,
          "publish_confirmed: the node " + std::string(ctx_.self().name()) +
              " lacks a durable subscription that the node " + std::string(other->name()) +
              " has; give all nodes the same [subscription] sections" +
              (membership_.is_up(*other) ? "" : ", or remove that node with hubctl forget")};
}

void SubscriptionGaps::count_unsent(NodeId publisher, const TopicNews& news) {
  const auto rules = own_.matching(news.topic, news.message);
  for (const auto* rule : rules) {
    const auto member = membership_.members().find(publisher);
    if (member == membership_.members().end()) return;
    const auto is_offered = [&](const auto& one) {
      return offers(member->second.record.types, subscription_offer(one));
    };
    if (is_offered(*rule) || partitions_.member_with(subscription_offer(*rule)) != ctx_.self()) continue;
    const auto receiver = rule->receiver_of(news.topic);
    const auto has_same_copy = [&](const auto* other) {
      return other->receiver_of(news.topic) == receiver && (other < rule || is_offered(*other));
    };
    if (std::ranges::none_of(rules, has_same_copy)) meter_.count(LossPlace::store, 1, receiver);
  }
}

void SubscriptionGaps::list(std::vector<Concern>& out) const {
  for (const auto& rule : own_.rules()) {
    const auto offer = subscription_offer(rule);
    if (partitions_.member_with(offer) != ctx_.self()) continue;
    auto lacking = membership_.up_peers();
    std::erase_if(lacking,
                  [&](NodeId peer) { return offers(membership_.members().at(peer).record.types, offer); });
    if (lacking.empty()) continue;
    const auto& written = rule.written();
    out.push_back({"subscription_missing", true,
                   "the " + describe_subscription(written) + " is missing or differs on " +
                       listed(lacking, [](NodeId node) { return std::string(node.name()); }) + ": a '" +
                       written.message + "' that is published there does not reach " + written.to,
                   "upgrade those nodes, and give all nodes the same [subscription] sections"});
  }
}

}  // namespace processhub::protocol
