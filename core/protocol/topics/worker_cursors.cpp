#include "core/protocol/topics/worker_cursors.hpp"

#include <algorithm>
#include <utility>

namespace processhub::protocol {

namespace {
/// A node that runs an older version does not say what a child had there.
constexpr Duration kPlacePatience = std::chrono::seconds(1);
/// For the next life of a worker.
constexpr Duration kKept = std::chrono::minutes(1);
/// Of a publisher that is gone. The worker may have had older ones, on a node that has forgotten it since.
constexpr Duration kOldestOwed = kKept / 2;
}  // namespace

/// All that has come here, and what `more` says beyond that.
WorkerCursors::Had WorkerCursors::had_by_now(Had more) const {
  const auto at_least = [&](NodeId publisher, std::uint64_t order) {
    auto& had = more[publisher];
    had = std::max(had, order);
  };
  receiver_.each_publisher([&](NodeId publisher, const TopicReceiver::Position& at) {
    if (at.reliable > 0) at_least(publisher, at.reliable);
  });
  return more;
}

/// It was not handled, and neither is what came after it.
void WorkerCursors::take_back(Had& had, const NumberedTopic& news) {
  const auto before = news.order - 1;
  const auto [at, fresh] = had.try_emplace(news.publisher, before);
  if (!fresh) at->second = std::min(at->second, before);
}

void WorkerCursors::on(const event::SubscribeTopic& e, const LocalChild& child) {
  tree_.add({e.kind, e.key}, e.pattern);
  const auto [at, fresh] = listeners_.try_emplace(e.key);
  if (!fresh) return;
  auto& listener = at->second;
  listener.uid = child.uid;
  listener.since = ctx_.now;
  if (child.state == LocalState::running) {  // from now on
    listener.up = listener.placed = listener.begun = true;
    return;
  }
  auto before = parted_.extract(child.uid);
  if (!before.empty() && ctx_.now < before.mapped().until) {
    listener.had = std::move(before.mapped().had);
    listener.since = before.mapped().since;
    listener.undone = std::move(before.mapped().undone);
    listener.placed = before.mapped().placed;
  } else {
    listener.had = had_by_now({});
    listener.placed = child.epoch <= 1;  // else it may have been elsewhere
  }
  if (listener.placed) return;
  listener.until = ctx_.now + kPlacePatience;
  unplaced_.emplace(listener.until, e.key);
}

void WorkerCursors::on_worker_up(std::uint64_t serial) {
  const auto at = listeners_.find(serial);
  if (at == listeners_.end()) return;
  at->second.up = true;
  if (at->second.placed && !at->second.begun) begin(serial, at->second);
}

/// Gets what came since `had`, and from then on what comes.
void WorkerCursors::begin(std::uint64_t serial, Listener& listener) {
  listener.begun = true;
  listener.to = {};
  for (auto& message : std::exchange(listener.undone, {}))
    ctx_.emit(effect::Post{serial, std::move(message), listener.uid});
  const auto& patterns = tree_.patterns_of({SubscriberKind::worker, serial});
  if (patterns.empty()) return;
  const auto offer = [&](const TopicLog::Item& item) {
    const auto wants = [&](const std::string& pattern) { return topic_matches(pattern, item->topic); };
    if (std::ranges::any_of(patterns, wants)) post(serial, listener.uid, item);
    return true;
  };
  for (auto& [publisher, order] : listener.had) {
    for (const auto& item : history_.backlog().before(log_of(publisher), {publisher, order})) {
      offer(item);
      order = item->order;
    }
  }
  const auto hand_out = [&](const TopicLog& log, NodeId publisher) {
    const auto had = listener.had.find(publisher);
    log.after(publisher, had == listener.had.end() ? 0 : had->second, offer);
  };
  history_.own().each_publisher([&](NodeId publisher) { hand_out(history_.own(), publisher); });
  history_.others().each_publisher([&](NodeId publisher) { hand_out(history_.others(), publisher); });
  std::erase_if(listener.had,
                [&](const auto& had) { return had.second <= receiver_.reliable_order(had.first); });
}

void WorkerCursors::post(std::uint64_t serial, const Uid& uid,
                         const std::shared_ptr<const NumberedTopic>& news) {
  PostedMessage message;
  message.message = news->message;
  message.body = news->body;
  message.topic = news;
  ctx_.emit(effect::Post{serial, std::move(message), uid});
}

void WorkerCursors::hand_to_worker(std::uint64_t serial, const std::shared_ptr<const NumberedTopic>& news) {
  const auto at = listeners_.find(serial);
  if (at == listeners_.end()) return;
  const auto& listener = at->second;
  if (listener.to) return;  // its successor may get it too
  if (news->reliable) {
    if (!listener.begun) return;  // it waits in the log
    const auto had = listener.had.find(news->publisher);
    if (had != listener.had.end() && news->order <= had->second) return;
  }
  post(serial, listener.uid, news);
}

/// From here on `had` is what it handled.
void WorkerCursors::end(Listener& listener, std::vector<PostedMessage>& leftovers) {
  if (std::exchange(listener.begun, false)) {
    listener.had = had_by_now(std::move(listener.had));
    for (const auto& [publisher, order] : listener.back) {
      auto& had = listener.had[publisher];
      had = std::min(had, order);
    }
  }
  listener.back.clear();
  listener.up = false;
  std::erase_if(leftovers, [&](const PostedMessage& m) {
    if (!m.topic || !m.topic->reliable) return false;
    if (m.number)
      listener.undone.push_back(m);
    else
      take_back(listener.had, static_cast<const NumberedTopic&>(*m.topic));
    return true;
  });
}

/// Another node is told no more than a place.
WorkerCursors::Had WorkerCursors::place_before(const std::vector<PostedMessage>& undone, Had had) {
  for (const auto& message : undone) take_back(had, static_cast<const NumberedTopic&>(*message.topic));
  return had;
}

void WorkerCursors::on_worker_frozen(std::uint64_t serial, std::vector<PostedMessage>& leftovers) {
  const auto at = listeners_.find(serial);
  if (at != listeners_.end()) end(at->second, leftovers);
}

void WorkerCursors::on_worker_down(std::uint64_t serial, std::vector<PostedMessage>& leftovers) {
  tree_.remove_all({SubscriberKind::worker, serial});
  auto gone = listeners_.extract(serial);
  if (gone.empty()) return;
  auto& listener = gone.mapped();
  unplaced_.erase({listener.until, serial});
  end(listener, leftovers);
  if (listener.to && listener.placed) return;  // told
  // In time for the next worker, which waits for a place no longer than this one would have.
  if (!listener.placed) parted_unplaced_.emplace(listener.until - kPlacePatience / 2, listener.uid);
  parted_[listener.uid] = {std::move(listener.had), listener.since,
                           ctx_.now + kKept,        listener.to,
                           listener.placed,         std::move(listener.undone)};
}

void WorkerCursors::on_undelivered(const event::Undelivered& back) {
  if (!back.message.topic->reliable) {
    ++ctx_.stats.topics_missed;
    return;
  }
  const auto& news = static_cast<const NumberedTopic&>(*back.message.topic);
  if (const auto at = listeners_.find(back.serial); at != listeners_.end())
    return take_back(at->second.begun ? at->second.back : at->second.had, news);
  if (const auto parted = parted_.find(back.child); parted != parted_.end())
    take_back(parted->second.had, news);
}

/// Places of children whose next activation has not come.
void WorkerCursors::purge() {
  history_.backlog().purge(ctx_.now);
  std::erase_if(parted_, [&](const auto& item) { return ctx_.now >= item.second.until; });
}

// -- to and from other nodes

/// Names each publisher that this node knows, also one that began after the worker had ended.
void WorkerCursors::tell_place(const Uid& uid, Had had, Time since, NodeId to) {
  for (const auto& [publisher, order] : had_by_now({}))
    had.try_emplace(publisher, log_of(publisher).first(publisher, order + 1) - 1);
  TopicPlace place{uid, {}, ctx_.now - since};
  for (const auto& [publisher, order] : had) place.had.push_back({publisher, order});
  send_backlog(place.had, to);
  if (!history_.backlog().has_sent_to(to, ctx_.now) ||
      !links_.send(to, Lane::data, place, Sending::in_flow(0)))
    links_.send(to, Lane::control, place);
}

void WorkerCursors::send_backlog(const std::vector<TopicHad>& had, NodeId to) {
  const auto part_bytes = std::min<std::size_t>(kReplayBytes, ctx_.config.max_message_size / 2);
  std::vector<TopicNews> all;
  for (const auto& one : had) history_.backlog().collect(to, log_of(one.publisher), one, ctx_.now, all);
  for (auto next = all.begin(); next != all.end();) {
    TopicPlace part;
    for (std::size_t bytes = 0; next != all.end(); ++next) {
      bytes += size_of(*next);
      if (bytes > part_bytes && !part.earlier.empty()) break;
      part.earlier.push_back(std::move(*next));
    }
    if (!links_.send(to, Lane::data, part, Sending::in_flow(0)))
      ctx_.stats.topics_missed += part.earlier.size();
  }
}

/// A publisher that is not named has just begun, or it is gone and the other node never heard it. Then only
/// what came while the child listened is owed.
WorkerCursors::Had WorkerCursors::read_place(const TopicPlace& place, Time since,
                                             const std::function<bool(NodeId)>& is_up) const {
  Had had;
  for (const auto& one : place.had) had[one.publisher] = one.order;
  receiver_.each_publisher([&](NodeId publisher, const TopicReceiver::Position& at) {
    if (publisher != ctx_.self() && !is_up(publisher))
      had.try_emplace(publisher, log_of(publisher).first_since(publisher, since, at.reliable + 1) - 1);
  });
  return had;
}

void WorkerCursors::hand_over(const LocalChild& child, NodeId to) {
  const auto at = listeners_.find(child.serial);
  if (at == listeners_.end() || at->second.begun) return;
  at->second.to = to;
  if (at->second.placed)
    tell_place(child.uid, place_before(at->second.undone, at->second.had), at->second.since, to);
}

void WorkerCursors::on_gone(const Uid& uid, NodeId to) {
  const auto parted = parted_.find(uid);
  if (parted == parted_.end()) return;
  if (!to) return static_cast<void>(parted_.erase(parted));
  parted->second.to = to;
  if (to != ctx_.self()) leaving_.push_back(uid);
}

std::vector<Uid> WorkerCursors::kept_places() const {
  std::vector<Uid> uids;
  for (const auto& [uid, parted] : parted_) uids.push_back(uid);
  return uids;
}

void WorkerCursors::redirect(const Uid& uid, NodeId node) {
  const auto parted = parted_.find(uid);
  if (parted == parted_.end()) return;
  parted->second.to = node;
  // A place that has yet to arrive is passed on when it comes.
  if (parted->second.placed && node != ctx_.self()) leaving_.push_back(uid);
}

void WorkerCursors::on(const TopicPlace& place, const LocalChild* local,
                       const std::function<bool(NodeId)>& is_up) {
  if (!place.uid) {
    ctx_.stats.topics_missed += history_.backlog().take(place.earlier, ctx_.now);
    return;
  }
  const auto since = ctx_.now - std::min(place.age.value_or(kOldestOwed), kOldestOwed);
  auto had = read_place(place, since, is_up);
  const auto at = local == nullptr ? listeners_.end() : listeners_.find(local->serial);
  if (at == listeners_.end()) {
    const auto parted = parted_.find(place.uid);
    if (parted != parted_.end() && !parted->second.placed && parted->second.to != NodeId() &&
        parted->second.to != ctx_.self()) {
      tell_place(place.uid, had, since, parted->second.to);  // it was here only for a moment
      return static_cast<void>(parted_.erase(parted));
    }
    const bool comes = local == nullptr || local->state != LocalState::running || local->follows();
    if (comes) parted_[place.uid] = {std::move(had), since, ctx_.now + kKept, {}, true};
    return;
  }
  auto& listener = at->second;
  if (listener.placed) return;
  unplaced_.erase({listener.until, at->first});
  listener.had = std::move(had);
  listener.since = since;
  listener.placed = true;
  if (listener.to) tell_place(place.uid, listener.had, since, listener.to);
  if (listener.up) begin(at->first, listener);
}

/// Nobody says where the child was: it goes on with what has come since it subscribed.
void WorkerCursors::tick() {
  for (const auto& uid : std::exchange(have_left_, std::exchange(leaving_, {}))) {
    const auto parted = parted_.find(uid);
    if (parted == parted_.end() || !parted->second.placed || !parted->second.to ||
        parted->second.to == ctx_.self())
      continue;
    tell_place(uid, place_before(parted->second.undone, parted->second.had), parted->second.since,
               parted->second.to);
    parted_.erase(parted);
  }
  while (!parted_unplaced_.empty() && parted_unplaced_.begin()->first <= ctx_.now) {
    const auto parted = parted_.find(parted_unplaced_.begin()->second);
    parted_unplaced_.erase(parted_unplaced_.begin());
    if (parted != parted_.end() && !std::exchange(parted->second.placed, true))
      leaving_.push_back(parted->first);
  }
  while (!unplaced_.empty() && unplaced_.begin()->first <= ctx_.now) {
    const auto at = listeners_.find(unplaced_.begin()->second);
    unplaced_.erase(unplaced_.begin());
    at->second.placed = true;
    if (at->second.up) begin(at->first, at->second);
  }
}

Time WorkerCursors::next_deadline() const {
  if (has_places_to_tell()) return Time::zero();
  const auto due = unplaced_.empty() ? kNever : unplaced_.begin()->first;
  return awaits_places() ? std::min(due, parted_unplaced_.begin()->first) : due;
}

}  // namespace processhub::protocol
