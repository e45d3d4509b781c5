#include "core/protocol/topics/topic_sender.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/mutation.hpp"
#include "core/protocol/wire/note_text.hpp"

namespace processhub::protocol {

namespace {

/// A peer that has acknowledged nothing for so long holds up no publisher.
constexpr Duration kUnresponsive = std::chrono::seconds(1);
/// The peer learns how far it is behind, because another node's history may lack so much.
constexpr std::uint64_t kFarBehind = TopicLog::kMostBytes / 2;
constexpr Duration kLossyKept = std::chrono::seconds(10);  // for a peer that is down
/// A peer's start is known only from a hello, which has taken some time to come.
constexpr Duration kHelloTransit = std::chrono::milliseconds(100);

}  // namespace

TopicNews TopicSender::number(event::PublishTopic&& e) {
  auto& numbers = numbers_.at(e.reliable ? 1 : 0);
  if (numbers_[0].size() + numbers_[1].size() >= kMostCountedTopics && !numbers.contains(e.topic))
    numbers_ = {};
  TopicNews news;
  news.number = ++numbers[e.topic];
  news.topic = std::move(e.topic);
  news.message = std::move(e.message);
  news.body = std::move(e.body);
  news.reliable = e.reliable;
  news.order = e.reliable ? ++reliable_ : ++lossy_;
  return news;
}

template <class Entry>
void TopicSender::push_for_all(const Entry& entry) {
  const auto limit = ctx_.config.topic_buffer_bytes;
  for (auto& known : feeds_) {
    const auto peer = known.first;
    auto& feed = known.second ? *known.second : open(peer);
    wake(peer, feed);
    feed.outbox.make_room(feed.is_down ? limit / 4 : limit,
                          [&](const TopicMessage&) { note_drop(peer, feed); });
    feed.outbox.push(entry);
  }
}

void TopicSender::send(const TopicLog::Item& publication) {
  if (ctx_.tap != nullptr && !ctx_.identity.pub_endpoint.empty())
    ctx_.tap->note(
        {Hop::sent, "topic", {}, {}, publication->message, publication->topic, 0, publication->body});
  published_bytes_ += TopicLog::size_of(*publication);
  push_for_all(publication);
}

void TopicSender::send(const TopicGap& gap) {
  has_sent_gap_ = true;
  push_for_all(gap);
}

/// Without a session its limit is unknown, so gaps must fit the smallest one.
TopicSender::Feed& TopicSender::open(NodeId peer) {
  constexpr std::uint64_t kShortestLimit = 64 << 10;
  const auto longest = links_.has_session(peer) ? links_.facts_of(peer).longest_message : kShortestLimit;
  return *(feeds_.at(peer) = std::make_unique<Feed>(Feed{Outbox(longest)}));
}

void TopicSender::wake(NodeId peer, Feed& feed) {
  if (feed.outbox.empty() && busy_.try_emplace(peer, &feed).second) feed.last_progress = ctx_.now;
}

/// The peer counts the loss when it gets the gap. It may never return, so the publisher logs it too.
void TopicSender::note_drop(NodeId peer, Feed& feed) {
  if (std::exchange(feed.has_dropped, true)) return;
  const auto* cause =
      feed.is_down ? "that node is down" : "they exceed topic_buffer_bytes, or max_message_size";
  ctx_.log(LogPart::links, LogLevel::warn, "publications for " + peer.str() + " are dropped: " + cause);
}

// -- peers

void TopicSender::on_session_up(NodeId peer) {
  const auto [known, is_new] = feeds_.try_emplace(peer);
  if (!has_published()) return;
  if (is_new) purge();  // an earlier incarnation of that node may have a full outbox
  auto& feed = known->second ? *known->second : open(peer);
  busy_.try_emplace(peer, &feed);
  feed.outbox.rewind();
  feed.has_begun = feed.is_down = false;
  feed.last_progress = feed.held_until = ctx_.now;
  if (is_new && !mutated(Mutation::joiner_owes_nothing)) add_backlog(peer);
}

void TopicSender::add_backlog(NodeId peer) {
  auto& outbox = feeds_.at(peer)->outbox;
  const auto self = ctx_.self();
  const auto since = std::max(links_.facts_of(peer).started - kHelloTransit, ctx_.now - kOwedToNewcomers);
  const auto first = own_.first_since(self, since, reliable_ + 1);
  if (own_.evicted_until() >= since) outbox.push(TopicGap::of({{}, self, first - 1, true, false}));
  own_.after(self, first - 1, [&](const TopicLog::Item& item) { return outbox.push(item), true; });
}

/// All that the peer can still get is in its outbox. It only has to learn where that begins.
void TopicSender::on(NodeId from, const TopicAsk& ask) {
  const auto known = feeds_.find(from);
  if (known == feeds_.end() || !known->second) return;
  auto& feed = *known->second;
  if (ask.from >= feed.outbox.first_order(true, reliable_ + 1)) return;
  wake(from, feed);
  feed.has_begun = false;
}

/// A peer that holds publications back is working on earlier ones, so it counts as responsive.
void TopicSender::on(NodeId from, const TopicHold& hold) {
  const auto known = feeds_.find(from);
  if (known == feeds_.end() || !known->second) return;
  known->second->held_until = ctx_.now + std::min(hold.time, kUnresponsive);
  known->second->last_progress = ctx_.now;
  tell_mark(from);
}

void TopicSender::on_left(NodeId peer) {
  busy_.erase(peer);
  feeds_.erase(peer);
  update_gate();
}

void TopicSender::purge() {
  std::vector<NodeId> gone;
  for (const auto& [peer, feed] : feeds_)
    if (!membership_.members().contains(peer) || membership_.said_leave(peer) ||
        membership_.absences().is_gone(peer))
      gone.push_back(peer);
  for (const auto peer : gone)
    if (!links_.has_session(peer)) on_left(peer);
}

// -- sending

/// The peers take turns, so those that are at the same publication share its encoding.
void TopicSender::flush_busy() {
  for (auto next = busy_.begin(); next != busy_.end();) {
    const auto peer = next->first;
    auto& feed = *next->second;
    const auto* session = links_.session_of(peer);
    feed.is_down = session == nullptr && !membership_.is_up(peer);
    if (feed.is_down)
      feed.outbox.expire_lossy(ctx_.now - kLossyKept, [&](const TopicMessage&) { note_drop(peer, feed); });
    if (session != nullptr) {
      if (feed.outbox.acknowledge(session->feed_acknowledged())) feed.last_progress = ctx_.now;
      if (feed.outbox.bytes() > kFarBehind && published_bytes_ - feed.marked_at > kFarBehind / 4) {
        feed.marked_at = published_bytes_;
        tell_mark(peer);
      }
      if ((!feed.has_begun || feed.outbox.has_unsent()) && ctx_.now >= feed.held_until &&
          session->wants_feed())
        outlets_.push_back(open_outlet(peer, feed));
    }
    const bool is_done = feed.has_begun && feed.outbox.empty();
    feed.has_dropped = feed.has_dropped && !is_done;
    next = is_done ? busy_.erase(next) : std::next(next);
  }
  while (!outlets_.empty()) std::erase_if(outlets_, [this](const Outlet& one) { return !send_next(one); });
  update_gate();
}

TopicSender::Outlet TopicSender::open_outlet(NodeId peer, Feed& feed) {
  auto& session = *links_.session_for_sending(peer);
  if (!std::exchange(feed.has_begun, true))
    session.feed(message_kind<TopicReplay>(),
                 encoder_.replay({.first = feed.outbox.first_order(true, reliable_ + 1),
                                  .before_your_time = true,
                                  .first_lossy = feed.outbox.first_order(false, lossy_ + 1)}));
  return {peer, &feed, &session, links_.facts_of(peer).longest_message};
}

bool TopicSender::send_next(const Outlet& outlet) {
  auto& outbox = outlet.feed->outbox;
  auto& session = *outlet.session;
  if (!outbox.has_unsent() || !session.wants_feed()) return false;
  const auto& entry = outbox.next();
  if (!entry.item) {
    outbox.mark_sent(session.feed(message_kind<TopicReplay>(), encoder_.gap(*entry.gap)));
  } else if (const auto news = encoder_.news(entry.item, {}, 0); news.size() <= outlet.longest_message) {
    outbox.mark_sent(session.feed(message_kind<TopicNews>(), news));
  } else {
    outbox.drop_next();
    note_drop(outlet.peer, *outlet.feed);
  }
  return true;
}

bool TopicSender::is_responsive(NodeId peer, const Feed& feed) const {
  return ctx_.now < feed.last_progress + kUnresponsive && links_.has_session(peer);
}

/// The other three quarters are for publishers that cannot be refused, and for the command queue.
void TopicSender::update_gate() {
  using State = PublishGate::State;
  const auto is_behind = [this](const auto& busy) {
    return busy.second->outbox.bytes() >= ctx_.config.topic_buffer_bytes / 4 &&
           is_responsive(busy.first, *busy.second);
  };
  if (gate_.state() != State::closed)
    gate_.set(std::ranges::any_of(busy_, is_behind) ? State::peer_is_behind : State::open);
}

// -- leaving

void TopicSender::tell_mark(NodeId peer) {
  if (has_published()) links_.send(peer, Lane::control, TopicMark{reliable_, lossy_});
}

std::uint64_t TopicSender::waiting_bytes() const {
  std::uint64_t most = 0;
  for (const auto& [peer, feed] : feeds_)
    if (feed) most = std::max(most, feed->outbox.bytes());
  return most;
}

Time TopicSender::oldest_unconfirmed() const {
  Time oldest = kNever;
  for (const auto& [peer, feed] : busy_)
    if (!feed->is_down && ctx_.now < feed->last_progress + kSilentReceiver)
      oldest = std::min(oldest, feed->outbox.oldest());
  return oldest;
}

std::optional<Time> TopicSender::last_progress() const {
  std::optional<Time> last;
  for (const auto& [peer, feed] : busy_)
    if (!feed->is_down && !feed->outbox.empty()) last = std::max(last, std::optional(feed->last_progress));
  return last;
}

/// The gaps are small, so a hold does not apply to them.
std::uint64_t TopicSender::drop_unsent() {
  std::uint64_t dropped = 0;
  for (const auto& [peer, feed] : busy_) {
    dropped += feed->outbox.drop_unsent();
    feed->held_until = {};
  }
  return dropped;
}

std::uint64_t TopicSender::count_unconfirmed() const {
  std::uint64_t count = 0;
  for (const auto& [peer, feed] : busy_) count += feed->outbox.count_unconfirmed();
  return count;
}

bool TopicSender::owes_strangers() const {
  if (own_.first_since(ctx_.self(), ctx_.now - kOwedToNewcomers, 0) == 0) return false;
  return !membership_.joined() || std::ranges::any_of(membership_.members(), [](const auto& member) {
    return member.second.liveness == Liveness::known;
  });
}

}  // namespace processhub::protocol
