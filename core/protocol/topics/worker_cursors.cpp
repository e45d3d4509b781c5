#include "core/protocol/topics/worker_cursors.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/mutation.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {

/// A worker that subscribes after its start may be about to subscribe to more.
constexpr Duration kMoreSubscriptions = std::chrono::milliseconds(10);
/// Reports share the mailbox with publications, so losses are summed up for this long.
constexpr Duration kBetweenReports = std::chrono::milliseconds(100);
constexpr Duration kLagPoll = std::chrono::milliseconds(2);
constexpr Duration kBetweenBatches = std::chrono::milliseconds(10);
/// Workers that end soon after their start pass on patterns that none of them has subscribed to.
constexpr std::size_t kMostInherited = 1'000;

/// An entity has no cursor for its next activation. Its lossy publications go on as casts, unless it is
/// durable.
std::vector<PostedMessage> take_own(std::vector<PostedMessage>& leftovers, const LocalChild& child) {
  const bool keeps_lossy = child.is_entity() && !child.durable();
  const auto stays = [&](const PostedMessage& message) {
    return !message.is_for_subscriber() ||
           (keeps_lossy && message.topic() != nullptr && !message.topic()->reliable);
  };
  const auto own = std::stable_partition(leftovers.begin(), leftovers.end(), stays);
  std::vector<PostedMessage> taken(std::make_move_iterator(own), std::make_move_iterator(leftovers.end()));
  leftovers.erase(own, leftovers.end());
  return taken;
}

}  // namespace

WorkerCursors::WorkerCursors(Parts parts)
    : ctx_(parts.context),
      membership_(parts.membership),
      supervisor_(parts.supervisor),
      tree_(parts.tree),
      receiver_(parts.receiver),
      lag_(parts.lag),
      history_(parts.history),
      meter_(parts.meter),
      transfers_(parts.context, parts.links, parts.history.backlog(), parts.meter) {}

// -- subscriptions

WorkerCursors::Subscription* WorkerCursors::find(const Uid& uid) {
  const auto key = keys_.find(uid);
  return key != keys_.end() ? subscriptions_.at(key->second).get() : nullptr;
}

WorkerCursors::Subscription* WorkerCursors::find_serial(std::uint64_t serial) {
  const auto* child = keys_.empty() ? nullptr : supervisor_.find_serial(serial);
  auto* known = child != nullptr ? find(child->uid) : nullptr;
  return known != nullptr && known->serial == serial ? known : nullptr;
}

const LocalChild* WorkerCursors::active_child(const Uid& uid) const {
  const auto* child = supervisor_.find(uid);
  return child != nullptr && !child->follows() ? child : nullptr;
}

/// The losses of a cursor travel twice in one message.
WorkerCursors::Subscription& WorkerCursors::add(const Uid& uid) {
  const auto& config = ctx_.config;
  const WorkerCursor::Limits limits{
      std::max(1U, config.mailbox_limit), config.mailbox_bytes, config.mailbox_policy == "drop_oldest",
      std::min<std::uint64_t>(LossCounts::kMostBytes, config.max_message_size / 4)};
  const auto key = keys_[uid] = ++last_key_;
  auto& added =
      *(subscriptions_[key] = std::make_unique<Subscription>(Subscription{key, uid, WorkerCursor(limits)}));
  not_live_.insert(key);
  added.since = ctx_.now;
  added.expires = ctx_.now + kKept;
  return added;
}

/// A child that has come from another node, or through a promotion of the hub, may have subscribed before. If
/// it already runs, its cursor would have come by now.
WorkerCursors::Subscription& WorkerCursors::add_for(const LocalChild& child) {
  auto& added = add(child.uid);
  if (child.is_entity()) return added;
  const bool was_elsewhere = child.epoch > 1 || supervisor_.is_prepared(child.uid);
  if (was_elsewhere && child.state != LocalState::running)
    await_cursor(added, kCursorPatience);
  else if (was_elsewhere || child.reason == RunReason::move)
    lose(added, {.reliable = true});
  return added;
}

void WorkerCursors::erase(Subscription& subscription) {
  tree_.remove_all(subscription.subscriber());
  keys_.erase(subscription.uid);
  not_live_.erase(subscription.key);
  subscriptions_.erase(std::uint64_t{subscription.key});
}

void WorkerCursors::enter(Subscription& subscription, SubscriberState next) {
  PH_CHECK(may_follow(subscription.state, next));
  const bool was_live = std::exchange(subscription.state, next).is_live();
  if (was_live && !next.is_live()) not_live_.insert(subscription.key);
  if (!was_live && next.is_live()) not_live_.erase(subscription.key);
  if (!subscription.has_worker()) subscription.serial = 0;
  if (!next.is_awaited()) subscription.awaited_until = kNever;
}

/// A worker that goes on after its cursor was sent catches up on what has come since.
void WorkerCursors::attach(Subscription& subscription, const LocalChild& child) {
  const auto& state = subscription.state;
  if (!subscription.has_worker()) enter(subscription, ReaderState::starting);
  if (std::exchange(subscription.serial, child.serial) != child.serial) {
    subscription.expires = kNever;
    subscription.to = {};
  }
  if (state.is_up() || child.state != LocalState::running) return;
  enter(subscription, {ReaderState::resuming, state.is_sent() ? CursorState::behind : state.cursor});
  subscription.to = {};
  if (state.is_awaited()) await_cursor(subscription, kCursorPatience);
  if (!subscription.inherited.empty() || state.lags())
    wake(subscription, subscription.expires = ctx_.now + kKept);
  wake(subscription, ctx_.now);
}

bool WorkerCursors::has_subscribed(const Subscription& subscription) const {
  return tree_.patterns_of(subscription.subscriber()).size() > subscription.inherited.size();
}

void WorkerCursors::end_inherited(Subscription& subscription, bool may_subscribe_later) {
  for (const auto& pattern : subscription.inherited.end(may_subscribe_later))
    tree_.remove(subscription.subscriber(), pattern);
}

void WorkerCursors::on(const event::SubscribeTopic& e) {
  const auto* child = supervisor_.find_serial(e.key);
  if (child == nullptr) return;
  auto* known = find(child->uid);
  auto& subscription = known != nullptr ? *known : add_for(*child);
  subscription.wants_reports = e.wants_reports;
  subscription.cursor.losses().set_reporting(e.wants_reports);
  tree_.add(subscription.subscriber(), e.pattern);
  for (const auto& loss : subscription.inherited.renew(e.pattern)) lose(subscription, loss);
  attach(subscription, *child);
  if (subscription.state.worker == ReaderState::resuming)
    wake(subscription, subscription.inherited.empty() ? ctx_.now : ctx_.now + kMoreSubscriptions);
}

void WorkerCursors::on(const event::UnsubscribeTopic& e) {
  const auto* child = supervisor_.find_serial(e.key);
  auto* subscription = child != nullptr ? find(child->uid) : nullptr;
  if (subscription == nullptr) return;
  subscription->inherited.remove(e.pattern);
  tree_.remove(subscription->subscriber(), e.pattern);
}

std::vector<std::string> WorkerCursors::patterns_of(const Uid& uid) const {
  std::vector<std::string> patterns;
  const auto key = keys_.find(uid);
  if (key == keys_.end()) return patterns;
  const auto& subscription = *subscriptions_.at(key->second);
  for (const auto& pattern : tree_.patterns_of(subscription.subscriber()))
    if (!subscription.inherited.contains(pattern)) patterns.push_back(pattern);
  return patterns;
}

void WorkerCursors::add_to_report(std::uint64_t key, PatternReport& report) const {
  const auto& subscription = *subscriptions_.at(key);
  ++report.workers;
  report.waiting_bytes += subscription.cursor.bytes();
  if (subscription.has_worker()) report.serials.push_back(subscription.serial);
}

// -- workers

void WorkerCursors::on_worker_up(std::uint64_t serial) {
  const auto* child = keys_.empty() ? nullptr : supervisor_.find_serial(serial);
  if (child == nullptr || child->follows() || child->state != LocalState::running) return;
  if (auto* subscription = find(child->uid)) attach(*subscription, *child);
}

void WorkerCursors::on_worker_frozen(std::uint64_t serial, std::vector<PostedMessage>& leftovers) {
  auto* subscription = find_serial(serial);
  if (subscription == nullptr) return;
  enter(*subscription, ReaderState::starting);
  auto own = take_own(leftovers, *supervisor_.find_serial(serial));
  if (!mutated(Mutation::restart_drops_waiting)) subscription->cursor.put_back(std::move(own));
}

/// A passive instance that restarts with the state of the active one also takes that one's cursor.
void WorkerCursors::on_worker_down(std::uint64_t serial, std::vector<PostedMessage>& leftovers) {
  auto* subscription = find_serial(serial);
  if (subscription == nullptr) return;
  on_worker_frozen(serial, leftovers);
  const auto& child = *supervisor_.find_serial(serial);
  if (subscription->state.is_sent() || (child.renewed && supervisor_.is_prepared(child.uid)))
    return erase(*subscription);
  if (has_subscribed(*subscription) && subscription->inherited.size() > kMostInherited)
    end_inherited(*subscription, true);
  subscription->inherited.inherit(tree_.patterns_of(subscription->subscriber()));
  enter(*subscription, ReaderState::none);
  subscription->expires = ctx_.now + kKept;
}

bool WorkerCursors::on_undelivered(event::Undelivered& back) {
  if (!back.message.is_for_subscriber()) return false;
  auto* subscription = find(back.child);
  const auto* publication = back.message.topic();
  if (subscription == nullptr || subscription->state.is_sent()) {
    if (publication != nullptr) meter_.count(LossPlace::worker, 1, name_of(back.child));
    return publication != nullptr || back.is_dropped;
  }
  if (!back.is_dropped && (!subscription->state.is_live() || back.serial == subscription->serial)) {
    subscription->cursor.add_returned(std::move(back.message));
  } else if (publication != nullptr) {
    if (!mutated(Mutation::mailbox_drops_in_silence)) drop(*subscription, *publication);
  } else if (const auto report = decode<Missed>(back.message.content())) {
    subscription->cursor.losses().add_report(*report);
    schedule_reports(*subscription);
  }
  return true;
}

// -- publications and losses

void WorkerCursors::offer(std::uint64_t key, const TopicLog::Item& publication) {
  auto& subscription = *subscriptions_.at(key);
  const auto how = offer_to(subscription.state, publication->reliable);
  if (how == Offer::skip || subscription.cursor.has_had(*publication)) return;
  how == Offer::deliver ? deliver(subscription, publication) : hold(subscription, publication);
}

void WorkerCursors::continue_offers(TurnShare& share) {
  if (!is_offering()) return;
  for (; round_.next < round_.keys.size(); ++round_.next, share.spend(1)) {
    if (share.is_spent()) return;
    const auto key = round_.keys[round_.next];
    if (subscriptions_.contains(key) && !round_.served.contains(key)) offer(key, round_.publication);
  }
  round_ = {};
}

/// Before a cursor takes this node's position, which is already behind that publication.
void WorkerCursors::take_offer(const Subscription& subscription) {
  const auto rest = std::span(round_.keys).subspan(round_.next);
  if (std::ranges::binary_search(rest, subscription.key) && round_.served.insert(subscription.key).second)
    offer(subscription.key, round_.publication);
}

/// A cursor that is behind finds the gap when it catches up.
void WorkerCursors::offer(std::uint64_t key, const TopicGap& gap) {
  auto& subscription = *subscriptions_.at(key);
  if (offer_to(subscription.state, gap.upto != 0) == Offer::skip) return;
  const bool was_owed = gap.counts.empty() && subscription.since < ctx_.began;  // before this node's time
  const auto own = was_owed ? TopicGap::inexact(gap.publisher, true, 0, gap.upto) : gap;
  for (const auto& loss : own.losses_after(subscription.cursor.had(gap.publisher, gap.reliable))) {
    if (subscription.state.is_live() && loss.exact && !is_subscribed(subscription, loss.topic))
      subscription.inherited.add_loss(loss);
    else
      subscription.cursor.losses().add_report(loss);
  }
  schedule_reports(subscription);
}

/// A cursor that is behind may have had a new lossy publication on its former node. It finds the gap, too.
void WorkerCursors::hold(Subscription& subscription, const TopicLog::Item& publication) {
  const auto dropped = subscription.cursor.hold(publication);
  if (dropped && (!subscription.state.lags() || subscription.cursor.has_had(*dropped)))
    drop(subscription, *dropped);
}

bool WorkerCursors::is_subscribed(const Subscription& subscription, std::string_view topic) const {
  return tree_.matches(subscription.subscriber(), topic,
                       [&](const std::string& pattern) { return !subscription.inherited.contains(pattern); });
}

void WorkerCursors::deliver(Subscription& subscription, const TopicLog::Item& publication) {
  if (!subscription.inherited.empty() && !is_subscribed(subscription, publication->topic))
    return subscription.inherited.add_loss(loss_of(*publication));
  ctx_.emit(effect::Post{subscription.serial, subscription.cursor.message_of(publication), subscription.uid});
}

void WorkerCursors::drop(Subscription& subscription, const TopicMessage& publication) {
  subscription.cursor.losses().drop(publication);
  tree_.count_dropped(subscription.subscriber(), publication.topic);
  meter_.count(LossPlace::worker, 1, name_of(subscription.uid));
  schedule_reports(subscription);
}

void WorkerCursors::lose(Subscription& subscription, const Missed& loss) {
  subscription.cursor.losses().add(loss);
  meter_.count(LossPlace::worker, loss, name_of(subscription.uid));
  schedule_reports(subscription);
}

std::string WorkerCursors::name_of(const Uid& uid) const {
  const auto* child = supervisor_.find(uid);
  return child != nullptr ? child->spec->spec.id : uid.str();
}

void WorkerCursors::schedule_reports(Subscription& subscription) {
  if (subscription.state.is_live() && subscription.wants_reports &&
      subscription.cursor.losses().has_reports())
    wake(subscription, std::max(ctx_.now, subscription.next_report));
}

void WorkerCursors::post_reports(Subscription& subscription) {
  auto& losses = subscription.cursor.losses();
  if (subscription.wants_reports && losses.has_reports() && ctx_.now >= subscription.next_report) {
    auto reports = subscription.cursor.take_reports();
    subscription.next_report =
        ctx_.now + (!reports.empty() && losses.has_reports() ? kBetweenBatches : kBetweenReports);
    for (auto& report : reports)
      ctx_.emit(effect::Post{subscription.serial, std::move(report), subscription.uid});
  }
  schedule_reports(subscription);
}

// -- time

/// The mailbox belongs to the child. What has come since belongs to a subscription, so it waits for one.
void WorkerCursors::resume(Subscription& subscription) {
  ctx_.shares.cursors.spend(subscription.cursor.size());
  for (auto& message : subscription.cursor.take_returned())
    ctx_.emit(effect::Post{subscription.serial, std::move(message), subscription.uid});
  if (!has_subscribed(subscription) && subscription.expires != kNever) return;
  if (subscription.state.lags()) catch_up(subscription);
  enter(subscription, ReaderState::live);
  for (const auto& publication : subscription.cursor.take_waiting()) {
    if (is_subscribed(subscription, publication->topic))
      deliver(subscription, publication);
    else if (!subscription.inherited.empty())
      subscription.inherited.add_loss(loss_of(*publication));
  }
}

void WorkerCursors::advance(Subscription& subscription) {
  if (ctx_.now >= subscription.awaited_until) give_up_waiting(subscription);
  if (!subscription.state.is_up() || subscription.state.is_awaited()) return;
  if (ctx_.now >= subscription.expires) {
    subscription.expires = kNever;
    end_inherited(subscription, !subscription.state.is_live() && !has_subscribed(subscription));
  }
  if (!subscription.state.is_live()) resume(subscription);
  if (subscription.state.is_live()) post_reports(subscription);
}

void WorkerCursors::tick() {
  send_departed();
  release_deferred();
  auto& share = ctx_.shares.cursors;
  for (; !to_catch_up_.empty() && !share.is_spent(); to_catch_up_.pop_front()) {
    const auto found = subscriptions_.find(to_catch_up_.front());
    if (found != subscriptions_.end() && found->second->state.cursor == CursorState::behind)
      catch_up(*found->second);
  }
  for (; !due_.empty() && due_.begin()->first <= ctx_.now && !share.is_spent(); share.spend(1)) {
    const auto subscription = subscriptions_.find(due_.extract(due_.begin()).value().second);
    if (subscription != subscriptions_.end()) advance(*subscription->second);
  }
}

Time WorkerCursors::next_deadline() const {
  if (has_cursors_to_send() || !to_catch_up_.empty()) return Time::zero();
  return std::min({due_.empty() ? kNever : due_.begin()->first, transfers_.next_deadline(),
                   deferred_.empty() ? kNever : polled_ + kLagPoll});
}

}  // namespace processhub::protocol
