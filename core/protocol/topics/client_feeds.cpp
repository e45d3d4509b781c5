#include "core/protocol/topics/client_feeds.hpp"

#include <algorithm>
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {
constexpr std::ptrdiff_t kMaxPatterns = 1'000;  // of one client
constexpr std::size_t kCatchUpSlice = 8'192;    // messages of the logs that one turn looks at
/// Clients take messages of any size.
constexpr std::uint64_t kLongestMessage = UINT64_MAX;
}  // namespace

Result<void> ClientFeeds::subscribe(std::uint64_t client, const AdminRequest& request) {
  const auto args = decode<SubscribeArgs>(request.args);
  if (!args) return args.error();
  if (auto may = links_.authorize_subscription(client, args->patterns); !may) return may;
  for (const auto& pattern : args->patterns)
    if (auto good = check_topic_pattern(pattern); !good) return good;
  const bool resumes = !args->ages.empty();
  if (resumes && (args->change || args->ages.size() != args->patterns.size()))
    return {ErrorCode::invalid, "ages: one for each pattern is needed, and no `change`"};
  const Subscriber subscriber{SubscriberKind::client, client};
  static const std::set<std::string> none;
  const auto& kept = args->change ? tree_.patterns_of(subscriber) : none;
  const auto among = [&kept](const std::string& pattern) { return kept.contains(pattern); };
  const auto fresh = std::count_if(args->patterns.begin(), args->patterns.end(), std::not_fn(among));
  const auto gone = std::count_if(args->gone.begin(), args->gone.end(), among);
  if (std::ssize(kept) + fresh - gone > kMaxPatterns)
    return {ErrorCode::overloaded, "a client may subscribe to 1,000 patterns"};
  if (!args->change) tree_.remove_all(subscriber);
  for (const auto& pattern : args->gone) tree_.remove(subscriber, pattern);
  for (const auto& pattern : args->patterns) tree_.add(subscriber, pattern);
  if (resumes) note_earlier_time(client, *args);
  if (const auto behind = catch_ups_.find(client); behind != catch_ups_.end())
    behind->second.want(tree_.patterns_of(subscriber), ctx_.now);
  else if (resumes)
    catch_ups_.try_emplace(client, *args, links_.greeted(client));
  return {};
}

void ClientFeeds::note_earlier_time(std::uint64_t client, const SubscribeArgs& args) {
  const auto greeted = links_.greeted(client);
  const Duration age(std::ranges::max(args.ages));
  if (age > greeted - ctx_.began) older_than_node_.insert(client);
  if (!history_.may_lack_unknown_publisher(args.had, greeted - std::clamp(age, Duration::zero(), greeted)))
    return;
  meter_.count(LossPlace::client, Missed(), links_.name_of(client));
  push(client, TopicGap::of({.reliable = true}));
}

Result<void> ClientFeeds::count_missed(std::uint64_t client, const AdminRequest& request) {
  const auto args = decode<MissedArgs>(request.args);
  if (!args) return args.error();
  if (auto may = links_.authorize_subscription(client, {}); !may) return may;
  meter_.count(LossPlace::client, args->count, links_.name_of(client));
  for (const auto& pattern : tree_.patterns_of({SubscriberKind::client, client}))
    tree_.count_dropped_on(pattern, args->count);
  return {};
}

void ClientFeeds::on_gone(std::uint64_t client) {
  tree_.remove_all({SubscriberKind::client, client});
  feeds_.erase(client);
  catch_ups_.erase(client);
  older_than_node_.erase(client);
  owed_.erase(client);
}

// -- into the outbox. A client that catches up finds the reliable publications and gaps in the history.

void ClientFeeds::offer(std::uint64_t client, const TopicLog::Item& publication) {
  if (!publication->reliable || !catch_ups_.contains(client)) push(client, publication);
}

void ClientFeeds::offer(std::uint64_t client, TopicGap gap) {
  if (gap.counts.empty() && older_than_node_.contains(client))  // the gap is from before this node's time
    gap = TopicGap::inexact(gap.publisher, true, 0, gap.upto);
  if (!gap.reliable || gap.upto == 0 || !catch_ups_.contains(client)) push(client, std::move(gap));
}

void ClientFeeds::push(std::uint64_t client, const TopicLog::Item& publication) {
  const auto known = feeds_.find(client);
  auto* feed = known != feeds_.end() ? &known->second : nullptr;
  if (feed == nullptr || !feed->outbox.has_unsent())
    if (auto& session = *links_.session_of(client); session.wants_feed())
      return send(session, publication, feed);
  outbox_of(client).push(publication);
}

Outbox& ClientFeeds::outbox_of(std::uint64_t client) {
  auto known = feeds_.find(client);
  if (known == feeds_.end()) {
    known = feeds_.emplace(client, Feed{Outbox(kLongestMessage)}).first;
    known->second.repeats.set_reporting(false);
  }
  auto& feed = known->second;
  if (!feed.outbox.has_unsent()) links_.session_of(client);  // this turn flushes it
  std::uint64_t dropped = 0;
  feed.outbox.make_room(ctx_.config.link_ring_bytes, [&](const TopicMessage& publication) {
    feed.repeats.drop(publication);
    tree_.count_dropped({SubscriberKind::client, client}, publication.topic);
    ++dropped;
  });
  if (dropped != 0) meter_.count(LossPlace::client, dropped, links_.name_of(client));
  return feed.outbox;
}

/// One client after the other: all of a lost node come at once, and each may have to read the whole logs.
void ClientFeeds::tick() {
  if (catch_ups_.empty()) return;
  const auto first = catch_ups_.begin();
  const auto client = first->first;
  const auto pass_on = [&]<class Owed>(const Owed& owed) {
    if constexpr (std::is_same_v<Owed, TopicGap>)
      meter_.count(LossPlace::client, Missed(), links_.name_of(client));
    push(client, owed);
  };
  auto budget = kCatchUpSlice;
  receiver_.each_publisher([&](NodeId publisher, const TopicReceiver::Position& at) {
    const auto& log = history_.log_of(publisher);
    const auto last_came = publisher == ctx_.self() ? ctx_.now : std::max(at.last_came, ctx_.began);
    first->second.read({publisher, log, at.reliable, last_came, std::max(log.evicted_until(), ctx_.began)},
                       budget, pass_on);
  });
  if (budget > 0) catch_ups_.erase(first);
}

std::uint64_t ClientFeeds::waiting_bytes(std::uint64_t client) const {
  const auto feed = feeds_.find(client);
  return feed != feeds_.end() ? feed->second.outbox.bytes() : 0;
}

std::uint64_t ClientFeeds::waiting_bytes() const {
  std::uint64_t sum = 0;
  for (const auto& [client, feed] : feeds_) sum += feed.outbox.bytes();
  return sum;
}

// -- out of it

void ClientFeeds::send(LinkSession& session, const TopicLog::Item& publication, Feed* feed) {
  const auto& item = *publication;
  if (ctx_.tap != nullptr)
    ctx_.tap->note({Hop::sent, "topic", {}, {}, item.message, item.topic, 0, item.body});
  const auto missed = item.missed + (feed != nullptr ? feed->repeats.take_repeat(item) : 0);
  session.feed(message_kind<TopicNews>(), encoder_.news(publication, item.publisher, missed));
  ++ctx_.meters.publications_to_clients;
}

/// A client that reads nothing costs a turn nothing.
void ClientFeeds::flush_touched() {
  for (const auto client : links_.touched()) {
    const auto known = feeds_.find(client);
    if (known == feeds_.end()) continue;
    auto& feed = known->second;
    fill_session(client, feed);
    if (feed.outbox.empty() && feed.repeats.unrepeated().empty()) feeds_.erase(known);
  }
}

/// A client's next session catches up from the history, so nothing is kept for it. A released Python client
/// would queue a gap for ever, so only a client that asks gets them.
void ClientFeeds::fill_session(std::uint64_t client, Feed& feed) {
  auto& session = *links_.session_of(client);
  while (feed.outbox.has_unsent() && session.wants_feed()) {
    const auto& entry = feed.outbox.next();
    if (entry.item)
      send(session, entry.item, &feed);
    else if (links_.asks_for_losses(client))
      session.feed(message_kind<TopicReplay>(), encoder_.gap(*entry.gap));
    feed.outbox.mark_sent(0);
  }
  feed.outbox.acknowledge(0);
}

// -- a node that leaves

bool ClientFeeds::is_reading_backlog(std::uint64_t client) const {
  constexpr std::uint64_t kUsualInFlight = 256 << 10;
  const auto& session = links_.session(client);
  return (waiting_bytes(client) != 0 || session.queued_bytes(Lane::data) > kUsualInFlight) &&
         ctx_.now < session.last_progress(ctx_.now) + kSilentReceiver;
}

bool ClientFeeds::owe_all_so_far() {
  owed_until_ = ctx_.now;
  for (const auto& [kind, key] : tree_.subscribers())
    if (kind == SubscriberKind::client) owed_[key].reset();
  return !owed_.empty();
}

/// Other nodes may go on publishing, so a session need never become idle.
std::optional<Time> ClientFeeds::last_progress() {
  std::optional<Time> last;
  for (auto& [client, position] : owed_) {
    const auto& session = links_.session(client);
    const auto feed = feeds_.find(client);
    const auto* outbox =
        feed != feeds_.end() && feed->second.outbox.has_unsent() ? &feed->second.outbox : nullptr;
    const bool has_only_gaps = outbox != nullptr && outbox->oldest() == kNever;
    const bool waits = catch_ups_.contains(client) || has_only_gaps ||
                       (outbox != nullptr && outbox->oldest() <= owed_until_);
    if (!position && !waits) position = session.feed_position();
    if (!position || session.feed_acknowledged() < *position)
      last = std::max(last, std::optional(session.last_progress(ctx_.now)));
  }
  return last;
}

std::uint64_t ClientFeeds::drop_unsent() {
  std::uint64_t all = 0;
  for (auto& [client, feed] : feeds_) {
    const auto dropped = feed.outbox.drop_unsent();
    if (dropped == 0) continue;
    meter_.count(LossPlace::client, dropped, links_.name_of(client));
    owed_[client].reset();
    all += dropped;
  }
  return all;
}

std::uint64_t ClientFeeds::count_unsent() const {
  std::uint64_t count = 0;
  for (const auto& [client, feed] : feeds_) count += feed.outbox.count_unsent();
  return count;
}

/// To count them takes them out of the session, so a later frame would hide their loss.
std::uint64_t ClientFeeds::take_unconfirmed() {
  std::uint64_t count = 0;
  for (const auto& [client, position] : std::exchange(owed_, {})) {
    auto& session = *links_.session_of(client);
    if (position && session.feed_acknowledged() >= *position) continue;
    session.drain(Lane::data,
                  [&](const Part& part) { count += part.kind == message_kind<TopicNews>() ? 1 : 0; });
    links_.on_goodbye(client);
  }
  return count;
}

}  // namespace processhub::protocol
