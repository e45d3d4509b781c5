#include "core/protocol/topics/cluster_subscriptions.hpp"

#include <algorithm>
#include <utility>

#include "core/api/sending.hpp"
#include "core/base/hash.hpp"
#include "core/base/mutation.hpp"
#include "core/base/text/strings.hpp"
#include "core/protocol/report.hpp"
#include "core/protocol/wire/note_text.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kReadAgain = std::chrono::milliseconds(50);  // while a member has yet to write its rules
constexpr std::size_t kMostLoggedSkips = 100;
}  // namespace

ClusterSubscriptions::ClusterSubscriptions(Context& context, Membership& membership)
    : ctx_(context),
      membership_(membership),
      current_(ctx_.identity.subscriptions
                   ? ctx_.identity.subscriptions
                   : std::make_shared<CurrentSubscriptions>(ctx_.config.subscriptions)),
      own_(sections_of(ctx_.config.subscriptions)) {
  if (!uses_note()) return;
  // The program may publish before the loop has had its first turn.
  const auto stored = read_note<SubscriptionNote>(*ctx_.identity.subscription_note);
  if (!stored) return;
  const NoteFacts at_start{.self = ctx_.self(), .own = own_, .is_gone = [](NodeId) { return false; }};
  apply(reconciled(*stored, at_start).subscriptions());
}

void ClusterSubscriptions::on_member_up(NodeId node) {
  if (!subscription_offers(membership_.members().at(node).record.types).empty()) offering_.insert(node);
  if (offering_.empty() && stored_.sections.empty()) return;
  is_behind_ = true;  // until they are compared
  look_again();
}

void ClusterSubscriptions::on_exiting() {
  is_leaving_ = true;
  if (uses_note() && read_due_ != kNever) reconcile();
}

void ClusterSubscriptions::take(std::string text) {
  if (text == text_) return;
  auto note = text.empty() ? SubscriptionNote() : read_note<SubscriptionNote>(text);
  if (!note)
    ctx_.log(LogPart::hub, LogLevel::error,
             "the store's list of durable subscriptions is damaged: each node writes its own again");
  text_ = std::move(text);
  stored_ = std::move(note).value_or(SubscriptionNote());
  for (const auto node : stored_.left) membership_.expect(node, true);
  for (const auto& section : stored_.sections)
    for (const auto holder : section.holders) membership_.expect(holder);
}

void ClusterSubscriptions::on_read(const store::Notes& notes) {
  is_asking_ = false;
  const auto found = notes.find(std::string(kSubscriptionNote));
  take(found == notes.end() ? std::string() : found->second);
  look_again();
}

/// After a failure that is no conflict, the next read leads to the next attempt.
void ClusterSubscriptions::on_stored(const store::PutNote& put, const store::PutNote::Answer& answer) {
  is_asking_ = false;
  if (answer.outcome != store::Outcome::done && answer.outcome != store::Outcome::outdated) return;
  take(answer.outcome == store::Outcome::done ? put.value : answer.stored);
  look_again();
}

NodeId ClusterSubscriptions::successor_with(NodeId holder, const SubscriptionNote::Section& section) const {
  const auto& members = membership_.members();
  for (auto one = members.lower_bound(NodeId::of(holder.name(), 0));
       one != members.end() && one->first.name() == holder.name(); ++one) {
    const auto is_offered = [&](const DurableSubscription& rule) {
      return offers(one->second.record.types, subscription_offer(Subscriptions::Rule(rule)));
    };
    if (!membership_.absences().is_gone(one->first) &&
        std::ranges::all_of(section.subscriptions(), is_offered))
      return one->first;
  }
  return {};
}

/// A node that the cluster refuses never joins, so it changes no rule. A node that is alone judges no other.
void ClusterSubscriptions::reconcile() {
  wanted_ = stored_;
  if (membership_.self_record().joined == 0) return;
  const bool has_peers = membership_.up_count() > 1;
  const auto is_gone = [&](NodeId node) {
    return (has_peers || node.name() == ctx_.self().name()) && membership_.absences().is_gone(node);
  };
  wanted_ = reconciled(stored_, {ctx_.self(), own_, is_leaving_, !has_peers && membership_.misses_a_member(),
                                 is_gone, std::bind_front(&ClusterSubscriptions::successor_with, this)});
  const auto* before = &current();
  apply(wanted_.subscriptions());
  if (before != &current())
    ctx_.log(LogPart::hub, LogLevel::info,
             "the durable subscriptions of the cluster are now: " +
                 listed(current().rules(), [](const Subscriptions::Rule& rule) {
                   const auto& written = rule.written();
                   return written.message + " on " + written.topic + " to " + written.to;
                 }));
  if (wanted_ == stored_ || std::exchange(is_asking_, true)) return;
  ctx_.emit(effect::AskStore{store::PutNote{std::string(kSubscriptionNote), note_text(wanted_), text_}});
}

/// A rule of another version of the program may be one that this version refuses.
void ClusterSubscriptions::apply(std::vector<DurableSubscription> all) {
  if (mutated(Mutation::applies_only_own_rules)) return;
  std::erase_if(all, [](const DurableSubscription& one) { return !subscription_problem(one).empty(); });
  const auto& rules = current().rules();
  if (!std::ranges::is_permutation(all, rules, {}, {}, &Subscriptions::Rule::written)) current_->set(all);
}

/// A member that uses the note has put its rules there, or is about to.
void ClusterSubscriptions::compare_with_members() {
  std::erase_if(offering_, [this](NodeId node) {
    return !membership_.members().contains(node) || membership_.absences().is_gone(node);
  });
  std::set<std::uint64_t> known;
  for (const auto& rule : current().rules()) known.insert(subscription_offer(rule));
  is_behind_ = false;
  unreadable_ = {};
  for (const auto node : offering_) {
    const auto& types = membership_.members().at(node).record.types;
    if (std::ranges::all_of(subscription_offers(types), [&](auto offer) { return known.contains(offer); }))
      continue;
    if (!uses_note() || !offers(types, hash64(kSubscriptionNoteOffer)))
      unreadable_ = node;
    else if (membership_.is_up(node) && membership_.members().at(node).record.joined != 0 &&
             !std::ranges::binary_search(stored_.writers, node))
      is_behind_ = true;
  }
  if (is_behind_) read_due_ = std::min(read_due_, ctx_.now + kReadAgain);
}

void ClusterSubscriptions::tick() {
  if (uses_note() && read_due_ == kNever) {
    take(*ctx_.identity.subscription_note);
    read_due_ = ctx_.now + ctx_.config.purge_interval;
  }
  if (ctx_.now >= look_due_) {
    look_due_ = kNever;
    if (uses_note()) reconcile();
    compare_with_members();
  }
  if (ctx_.now < read_due_ || std::exchange(is_asking_, true)) return;
  read_due_ = ctx_.now + ctx_.config.purge_interval;
  ctx_.emit(effect::AskStore{store::ReadNotes{std::string(kSubscriptionNote)}});
}

Result<void> ClusterSubscriptions::check_complete() const {
  if (!unreadable_ || mutated(Mutation::confirms_without_subscription)) return {};
  return {ErrorCode::refused,
          "publish_confirmed: the node " + std::string(ctx_.self().name()) +
              " lacks a durable subscription that the node " + std::string(unreadable_.name()) +
              " has; give all nodes the same [subscription] sections" +
              (membership_.is_up(unreadable_) ? "" : ", or remove that node with hubctl forget")};
}

/// A section may leave a message out on purpose, so that is no loss, and is logged only once.
void ClusterSubscriptions::count_omissions(std::string_view topic, std::string_view message,
                                           LossMeter& meter) {
  if (unreadable_) meter.count(LossPlace::store, Missed(), "of the node " + std::string(unreadable_.name()));
  if (current().rules().empty()) return;
  const auto skipping = current().skipping(topic, message);
  if (skipping.empty()) return;
  ++ctx_.meters.publications_skipped;
  for (const auto* rule : skipping) {
    if (logged_skips_.size() >= kMostLoggedSkips) return;
    const auto [skip, is_new] =
        logged_skips_.emplace(describe_subscription(rule->written()), shortened(message));
    if (is_new)
      ctx_.log(LogPart::workers, LogLevel::warn,
               "the durable " + skip->first + " skips the message '" + storable_text(skip->second) +
                   "' on '" + storable_text(topic) + "': its section does not list that message");
  }
}

void ClusterSubscriptions::list(std::vector<Concern>& out) const {
  if (!unreadable_) return;
  out.push_back({"subscription_missing", true,
                 "it lacks a durable subscription of the node " + std::string(unreadable_.name()) +
                     ", so what is published here does not reach that receiver",
                 "give all nodes the same store and version, or the same [subscription] sections"});
}

}  // namespace processhub::protocol
