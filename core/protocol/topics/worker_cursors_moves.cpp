// The part of WorkerCursors for a child that moves: its cursor leaves this node, or comes here.
#include <algorithm>
#include <utility>

#include "core/base/mutation.hpp"
#include "core/protocol/topics/worker_cursors.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kAnnouncedPatience = std::chrono::seconds(10);
}  // namespace

// -- at the old node

void WorkerCursors::hand_over(const LocalChild& child, NodeId to) {
  auto* subscription = find_serial(child.serial);
  if (subscription == nullptr || subscription->state.is_up()) return;
  subscription->to = to;
  depart(*subscription);
}

/// A worker that was only prepared has had nothing, and the child's own node still has its cursor. The cursor
/// of a passive instance goes on only with its own state: it might overtake that of the active one, which it
/// does not fit.
void WorkerCursors::on_gone(const LocalChild& child, NodeId to) {
  auto* subscription = keys_.empty() ? nullptr : find(child.uid);
  if (subscription == nullptr) return;
  const bool ends_as_passive =
      child.role == Role::passive && !child.durable() && !deferred_uids_.contains(child.uid);
  if (child.only_prepared || ends_as_passive) return erase(*subscription);
  to ? redirect(child.uid, to) : abandon(*subscription, child.spec->spec.id);
}

void WorkerCursors::abandon(Subscription& subscription, std::string_view name) {
  if (!subscription.state.is_sent())
    meter_.count(LossPlace::worker, subscription.cursor.count_publications(), name);
  erase(subscription);
}

void WorkerCursors::on_end() {
  for (const auto& uid : kept_cursors()) abandon(*find(uid), uid.str());
}

bool WorkerCursors::keeps_cursor_of(const Uid& uid) const {
  const auto key = keys_.find(uid);
  return key != keys_.end() && !subscriptions_.at(key->second)->has_worker();
}

std::vector<Uid> WorkerCursors::kept_cursors() const {
  std::vector<Uid> uids;
  for (const auto key : not_live_)
    if (const auto& subscription = *subscriptions_.at(key); !subscription.has_worker())
      uids.push_back(subscription.uid);
  return uids;
}

/// A cursor that has been announced goes to that node, which passes it on.
void WorkerCursors::redirect(const Uid& uid, NodeId node) {
  auto* subscription = find(uid);
  if (subscription == nullptr || subscription->has_worker()) return;
  if (deferred_uids_.contains(uid) && membership_.is_up(subscription->to)) return;
  if (std::exchange(subscription->to, node) == node) return;
  depart(*subscription);
}

/// A cursor that has yet to come here is passed on when it does.
void WorkerCursors::depart(Subscription& subscription) {
  if (!subscription.to || subscription.to == ctx_.self()) return;
  if (subscription.state.is_awaited()) return transfers_.announce(subscription.uid, subscription.to);
  if (!subscription.state.is_sent() && (deferred_uids_.contains(subscription.uid) || lag_.is_behind())) {
    if (deferred_uids_.insert(subscription.uid).second) deferred_.push_back({ctx_.now, subscription.uid});
    return transfers_.announce(subscription.uid, subscription.to);
  }
  subscription.has_worker() ? send_cursor(subscription) : leaving_.push_back(subscription.uid);
}

/// The child runs on its next node meanwhile, which waits for the cursor as long as it is announced.
void WorkerCursors::release_deferred() {
  polled_ = ctx_.now;
  const auto leaving = [this](const Uid& uid) -> Subscription* {
    auto* one = find(uid);
    return one != nullptr && one->to && one->to != ctx_.self() && !one->state.is_awaited() ? one : nullptr;
  };
  auto& share = ctx_.shares.cursors;
  for (; !deferred_.empty() && !share.is_spent() && lag_.has_caught_up(deferred_.front().first);
       deferred_.pop_front()) {
    const auto uid = deferred_.front().second;
    deferred_uids_.erase(uid);
    auto* subscription = leaving(uid);
    if (subscription == nullptr) continue;
    share.spend(subscription->cursor.size());
    subscription->has_worker() ? send_cursor(*subscription) : leaving_.push_back(uid);
  }
  if (deferred_.empty() || ctx_.now < announced_ + kAnnouncedPatience / 4) return;
  announced_ = ctx_.now;
  for (const auto& uid : deferred_uids_)
    if (const auto* subscription = leaving(uid)) transfers_.announce(uid, subscription->to);
}

void WorkerCursors::send_departed() {
  for (const auto& uid : std::exchange(have_left_, std::exchange(leaving_, {}))) {
    auto* subscription = find(uid);
    if (subscription == nullptr || subscription->has_worker() || subscription->state.is_awaited()) continue;
    if (active_child(uid) != nullptr) subscription->to = {};
    if (!subscription->to || subscription->to == ctx_.self()) continue;
    send_cursor(*subscription);
    erase(*subscription);
  }
}

void WorkerCursors::send_cursor(Subscription& subscription) {
  if (!mutated(Mutation::moves_without_last_offer)) take_offer(subscription);
  const auto& patterns = tree_.patterns_of(subscription.subscriber());
  if (subscription.state.cursor == CursorState::behind && !patterns.empty()) catch_up(subscription);
  if (!subscription.state.lags()) receiver_.raise(subscription.cursor.had());
  enter(subscription, CursorState::sent);
  auto place = subscription.cursor.place();
  place.uid = subscription.uid;
  place.since = subscription.since;
  place.patterns.assign(patterns.begin(), patterns.end());
  place.unclaimed = subscription.inherited.losses();
  transfers_.send(std::move(place), subscription.to);
}

/// A child may have moved on before its cursor has come here.
std::optional<Time> WorkerCursors::last_progress() const {
  if (has_cursors_to_send() || !deferred_.empty()) return ctx_.now;
  auto last = transfers_.last_progress();
  for (const auto key : not_live_) {
    const auto& subscription = *subscriptions_.at(key);
    if (subscription.state.is_awaited() && subscription.to && subscription.to != ctx_.self())
      last = std::max(last, std::optional(transfers_.last_part_before(subscription.uid)));
  }
  return last;
}

/// If the child runs again after all, it waits for a cursor in vain, and gets an inexact report.
void WorkerCursors::purge() {
  transfers_.purge();
  for (auto next = not_live_.begin(); next != not_live_.end();) {
    auto& subscription = *subscriptions_.at(*next++);
    if (!subscription.has_worker() && ctx_.now >= subscription.expires &&
        !deferred_uids_.contains(subscription.uid) && active_child(subscription.uid) == nullptr)
      abandon(subscription, subscription.uid.str());
  }
}

// -- at the new node

/// A cursor that an earlier instance has left here does not fit that state, which may have had its
/// publications. Only the state's node knows: if it still waits for a cursor, it adopts this one and passes
/// it back.
void WorkerCursors::on_preparing(const Uid& uid, NodeId from) {
  if (!keeps_cursor_of(uid)) return;
  auto& subscription = *find(uid);
  subscription.to = from;
  if (!subscription.state.is_awaited()) send_cursor(subscription);
  erase(subscription);
}

/// Should no cursor come, it goes on with what has come here from now on.
void WorkerCursors::await_cursor(Subscription& subscription, Duration patience) {
  const auto due = ctx_.now + patience;
  subscription.awaited_until =
      subscription.state.is_awaited() ? std::max(subscription.awaited_until, due) : due;
  if (!subscription.state.lags()) receiver_.raise(subscription.cursor.had());
  enter(subscription, CursorState::awaited);
  wake(subscription, subscription.awaited_until);
}

/// The cursor of a prepared worker is sent only when its move is certain. An announced one may
/// wait behind the backlogs of other workers.
void WorkerCursors::give_up_waiting(Subscription& subscription) {
  if (supervisor_.is_prepared(subscription.uid)) return await_cursor(subscription, kCursorPatience);
  if (ctx_.now < transfers_.last_part_before(subscription.uid) + kAnnouncedPatience) {
    await_cursor(subscription, kCursorPatience);
    return depart(subscription);
  }
  enter(subscription, CursorState::behind);
  lose(subscription, {.reliable = true});
  receiver_.each_publisher([&](NodeId publisher, const TopicReceiver::Position& at) {
    subscription.cursor.had()[{publisher, false}] = at.lossy;  // that report stands for both kinds
  });
  depart(subscription);
}

void WorkerCursors::on(NodeId from, TopicPlace&& message) {
  const auto uid = message.uid ? message.uid : message.owner;
  auto place = transfers_.take(from, std::move(message));
  if (!uid) return;
  auto* known = find(uid);
  const auto* child = active_child(uid);
  const auto presence = child == nullptr                       ? ChildPresence::absent
                        : child->state == LocalState::stopping ? ChildPresence::stopping
                                                               : ChildPresence::present;
  const auto how = known != nullptr ? arrival_at(known->state.cursor, presence) : Arrival::adopt;
  if (how == Arrival::ignore || (how == Arrival::replace && !place)) return;
  if (how == Arrival::replace) erase(*std::exchange(known, nullptr));
  auto& subscription = known != nullptr ? *known : add(uid);
  place ? adopt(subscription, std::move(*place)) : await_cursor(subscription, kAnnouncedPatience);
  if (child != nullptr && child->state == LocalState::running) attach(subscription, *child);
}

void WorkerCursors::adopt(Subscription& subscription, MovingCursor place) {
  const auto own = tree_.patterns_of(subscription.subscriber());
  for (const auto& pattern : place.patterns) {
    if (own.contains(pattern) || !check_topic_pattern(pattern)) continue;
    subscription.inherited.add(pattern);
    tree_.add(subscription.subscriber(), pattern);
  }
  for (const auto& loss : place.unclaimed) subscription.inherited.add_loss(loss);
  for (const auto& pattern : own) {
    if (subscription.inherited.contains(pattern)) continue;
    for (const auto& loss : subscription.inherited.renew(pattern)) lose(subscription, loss);
  }
  subscription.since = place.since;
  enter(subscription, CursorState::behind);
  const bool knows_patterns = !place.patterns.empty();
  complete_orders(subscription, place);
  subscription.cursor.adopt(std::move(place));
  if (knows_patterns)
    ctx_.shares.cursors.is_spent() ? to_catch_up_.push_back(subscription.key) : catch_up(subscription);
  wake(subscription, ctx_.now);
  depart(subscription);
}

/// A publisher that the cursor does not name has just begun, or it is gone and the old node never heard it.
/// Then only what came while the child listened is owed.
void WorkerCursors::complete_orders(Subscription& subscription, MovingCursor& place) {
  const auto& own = subscription.cursor.had();
  receiver_.each_publisher([&](NodeId publisher, const TopicReceiver::Position& at) {
    if (const auto lossy = own.find({publisher, false}); place.has_only_orders)
      place.had[{publisher, false}] = own.empty() ? at.lossy : lossy != own.end() ? lossy->second : 0;
    if (publisher == ctx_.self() || membership_.is_up(publisher)) return;
    const auto first = history_.log_of(publisher).first_since(publisher, place.since, at.reliable + 1);
    place.had.try_emplace({publisher, true}, first - 1);
    if (at.last_came < place.since) place.had.try_emplace({publisher, false}, at.lossy);
  });
  if (place.has_only_orders) lose(subscription, {.reliable = false});
}

/// From the history, which has only reliable publications. Afterwards the cursor keeps the orders that this
/// node has not reached yet.
void WorkerCursors::catch_up(Subscription& subscription) {
  auto& cursor = subscription.cursor;
  const auto& patterns = tree_.patterns_of(subscription.subscriber());
  const auto is_wanted = [&](const TopicMessage& publication) {
    return tree_.matches(subscription.subscriber(), publication.topic);
  };
  take_offer(subscription);
  enter(subscription, CursorState::here);
  TopicOrders here;
  receiver_.raise(here);
  for (const auto& [key, order] : here) cursor.had().try_emplace(key, 0);
  for (auto& [key, had] : cursor.had()) {
    if (patterns.empty()) break;
    const auto [publisher, reliable] = key;
    std::uint64_t lacking = 0;
    if (reliable) {
      const auto reading = history_.read_after({publisher, had});
      for (const auto& item : reading.items)
        if (had = item->order; is_wanted(*item)) hold(subscription, item);
      lacking = reading.lacking;
      ctx_.shares.cursors.spend(reading.items.size());
    } else if (here[key] > had) {
      lacking = here[key] - had - cursor.count_new_lossy(publisher);
    }
    if (lacking != 0) lose(subscription, {{}, publisher, lacking, reliable, false});
  }
  std::erase_if(cursor.had(), [&](const auto& had) { return had.second <= here[had.first]; });
}

}  // namespace processhub::protocol
