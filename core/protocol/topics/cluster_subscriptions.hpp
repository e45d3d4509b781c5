// ClusterSubscriptions: keeps the SubscriptionNote in the store up to date, and has this node apply all of
// its rules. Only the publisher's node sends the copies, so each node has to know each rule. Loop thread.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/protocol/membership/membership.hpp"
#include "core/protocol/topics/loss_meter.hpp"
#include "core/protocol/topics/subscription_note.hpp"

namespace processhub::protocol {

class ClusterSubscriptions {
 public:
  ClusterSubscriptions(Context& context, Membership& membership);

  const Subscriptions& current() const { return **current_; }
  /// A member has subscriptions that this node is about to read.
  bool is_behind() const { return is_behind_; }
  /// An error: a member that is up or expected has a subscription that this node cannot read.
  Result<void> check_complete() const;
  /// For each publication of this node. Shows the operator the subscriptions that get no copy of it: those
  /// that lack its message, and those that this node cannot read.
  void count_omissions(std::string_view topic, std::string_view message, LossMeter& meter);
  /// The store knows that this node leaves, or need not.
  bool has_stored_leave() const { return own_.empty() || !uses_note() || stored_ == wanted_; }

  void on_member_up(NodeId node);
  void on_exiting();
  /// This node has joined, or members have come or are gone.
  void look_again() { look_due_ = ctx_.now; }
  void on_read(const store::Notes& notes);
  void on_stored(const store::PutNote& put, const store::PutNote::Answer& answer);
  void tick();
  Time next_deadline() const { return std::min(look_due_, is_asking_ ? kNever : read_due_); }
  void list(std::vector<Concern>& out) const;

 private:
  bool uses_note() const { return ctx_.identity.subscription_note.has_value(); }
  void take(std::string text);
  void reconcile();
  void apply(std::vector<DurableSubscription> all);
  void compare_with_members();
  NodeId successor_with(NodeId holder, const SubscriptionNote::Section& section) const;

  Context& ctx_;
  Membership& membership_;
  const std::shared_ptr<CurrentSubscriptions> current_;
  const std::vector<SubscriptionNote::Section> own_;
  std::string text_{};  ///< of the note, as the store has last shown it
  SubscriptionNote stored_{};
  SubscriptionNote wanted_{};
  std::set<NodeId> offering_{};  ///< the members that have subscriptions
  NodeId unreadable_{};          ///< one of them, which has a rule that this node cannot know
  std::set<std::pair<std::string, std::string>> logged_skips_{};  ///< subscription and message
  bool is_behind_ = false;
  bool is_leaving_ = false;
  bool is_asking_ = false;
  Time look_due_{};
  Time read_due_ = kNever;
};

}  // namespace processhub::protocol
