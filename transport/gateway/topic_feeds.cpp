#include "transport/gateway/topic_feeds.hpp"

#include <algorithm>

#include "transport/gateway/problems.hpp"

namespace processhub::gateway {

namespace {

template <class Unit>
std::uint64_t since_1970() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(std::chrono::duration_cast<Unit>(now).count());
}

bool list_same_nodes(const TopicPosition& a, const TopicPosition& b) {
  const auto key = [](const auto& node) { return node.first; };
  return std::ranges::equal(a.nodes, b.nodes, {}, key, key);
}

}  // namespace

void TopicFeeds::add(const std::string& pattern, const ExchangePtr& exchange) {
  UniqueLock lock(mutex_);
  // Before the subscription, so that its first event has a current id.
  if (!ask_position(false))
    return exchange->respond(
        problem({ErrorCode::overloaded, "the node cannot accept a subscription at the moment"}));
  auto found = feeds_.find(pattern);
  if (found == feeds_.end()) {
    const auto begun =
        hub_.begin_subscribe({.pattern = pattern,
                              .on_publication = std::bind_front(&TopicFeeds::on_publication, this, pattern),
                              .on_missed = std::bind_front(&TopicFeeds::on_missed, this, pattern),
                              .is_gateway = true});
    if (!begun) return exchange->respond(problem(begun.error()));
    found = feeds_.emplace(pattern, Feed{*begun}).first;
  }
  const auto stream = found->second.streams.emplace_back(std::make_shared<EventStream>(exchange));
  new_streams_.emplace_back(pattern, stream);
  const auto in_place = found->second.subscription.in_place;
  lock.unlock();
  in_place.then([this, pattern, stream](const Result<void>&) {
    stream->exchange().respond(
        {.type = "text/event-stream", .headers = {{"X-Accel-Buffering", "no"}}, .is_stream = true});
    UniqueLock of_stream(mutex_);
    stream->may_ask = true;
    of_stream.unlock();
    catch_up(pattern, stream);
  });
}

// -- ids

bool TopicFeeds::ask_position(bool for_all) {
  if (for_positions_ == 0) {
    const auto on_answer = [this](const TopicMessage& answer) {
      if (answer.topic.empty()) on_position(answer);
    };
    const auto begun =
        hub_.begin_subscribe({.pattern = "ph.position", .on_publication = on_answer, .is_gateway = true});
    if (!begun) return false;
    for_positions_ = begun->id;
  }
  asked_ = since_1970<std::chrono::microseconds>();
  if (for_all) asked_for_all_ = asked_;
  return hub_.node().ingress().tell(protocol::event::AskTopicPosition{for_positions_, asked_}).ok();
}

/// Only this thread writes ids: between two feeds of one publication, the position is ahead of the second. A
/// node can vouch for a position that lists it, so readers learn of a new member at once.
void TopicFeeds::on_position(const TopicMessage& answer) {
  auto position = decode<TopicPosition>(answer.body).value();
  const LockGuard lock(mutex_);
  const bool has_other_nodes = !list_same_nodes(position, position_.position);
  answered_ = answer.number;
  position_ = {answered_ / 1'000, std::move(position)};
  const bool is_for_all = asked_for_all_ != 0 && answered_ >= asked_for_all_;
  if (is_for_all) asked_for_all_ = 0;
  if (is_for_all || has_other_nodes)
    for (const auto& [pattern, feed] : feeds_) write_ids(feed.streams, has_other_nodes);
  for (const auto& [pattern, stream] : std::exchange(new_streams_, {}))
    if (feeds_.contains(pattern)) write_ids({&stream, 1}, false);
  position_came_.notify_all();
}

void TopicFeeds::write_ids(std::span<const StreamPtr> streams, bool is_forced) {
  for (const auto& stream : streams)
    if (is_forced || stream->needs_id)
      stream->write_id(stream->reader.id_beside(position_).value_or(position_).str());
}

// -- events

/// It ignores `missed` of the publication, which repeats what on_missed() has reported.
void TopicFeeds::on_publication(const std::string& pattern, const TopicMessage& publication) {
  const auto data = json_.of_publication(publication);
  const LockGuard lock(mutex_);
  position_.position.advance(publication);
  const auto feed = feeds_.find(pattern);
  if (feed == feeds_.end()) return;
  const auto shared = EventStream::event(data, position_.str());
  for (const auto& stream : feed->second.streams) {
    if (!stream->reader.takes(publication)) continue;
    const auto own_id = stream->reader.id_beside(position_);
    if (own_id ? stream->write(EventStream::event(data, own_id->str())) : stream->write(shared)) continue;
    stream->add_missed(1);
    if (!stream->has_ended()) ++feed->second.dropped;
  }
  std::erase_if(feed->second.streams, std::mem_fn(&EventStream::has_ended));
}

void TopicFeeds::on_missed(const std::string& pattern, const Missed& loss) {
  const LockGuard lock(mutex_);
  if (const auto feed = feeds_.find(pattern); feed != feeds_.end())
    for (const auto& stream : feed->second.streams) stream->add_loss(loss);
}

void TopicFeeds::count_drops(const std::string& pattern, Feed& feed) {
  if (feed.dropped == 0) return;
  hub_.node().ingress().report(
      protocol::event::PublicationsDropped{LossPlace::stream, std::exchange(feed.dropped, 0), pattern});
}

void TopicFeeds::catch_up(const std::string& pattern, const StreamPtr& stream) {
  UniqueLock lock(mutex_);
  if (!stream->may_ask || !stream->reader.is_catching_up() || stream->has_ended() ||
      stream->exchange().unread() >= Exchange::kMostUnread / 2)
    return;
  stream->may_ask = false;
  stream->forget_early_losses();
  const auto request = stream->reader.next_request(pattern, since_1970<std::chrono::milliseconds>());
  lock.unlock();
  hub_.call_raw("the publications", kReplayMessage, encode(request), std::chrono::seconds(5), false, nullptr)
      .then([this, pattern, stream](const Result<Bytes>& answer) {
        on_page(*stream, answer);
        catch_up(pattern, stream);
      });
}

/// After any failure the reader reconnects with the id that it has, perhaps to another node.
void TopicFeeds::on_page(EventStream& stream, const Result<Bytes>& answer) {
  auto page = answer ? decode<ReplayPage>(*answer) : answer.error();
  const LockGuard lock(mutex_);
  if (!page) return stream.end();
  stream.add_missed(page->missed);
  std::string events;
  stream.reader.on_page(std::move(*page), [&](const TopicMessage& publication, const EventId& id) {
    events += EventStream::event(json_.of_publication(publication), id.str());
  });
  stream.report_missed();
  if (!stream.write(events)) return stream.end();
  stream.needs_id = true;
  stream.may_ask = true;
}

void TopicFeeds::tick(bool with_heartbeats) {
  std::vector<std::pair<std::string, StreamPtr>> behind;
  UniqueLock lock(mutex_);
  for (auto feed = feeds_.begin(); feed != feeds_.end();) {
    auto& streams = feed->second.streams;
    count_drops(feed->first, feed->second);
    for (const auto& stream : streams) {
      stream->report_missed();
      if (with_heartbeats && stream->write(":\n\n")) stream->needs_id = true;
      if (stream->reader.is_catching_up()) behind.emplace_back(feed->first, stream);
    }
    std::erase_if(streams, std::mem_fn(&EventStream::has_ended));
    if (streams.empty()) hub_.unsubscribe(feed->second.subscription.id);
    feed = streams.empty() ? feeds_.erase(feed) : std::next(feed);
  }
  if (!feeds_.empty()) ask_position(true);
  lock.unlock();
  for (const auto& [pattern, stream] : behind) catch_up(pattern, stream);
}

// -- the end

void TopicFeeds::end_if(const std::function<bool(const EventStream&)>& condition) {
  const LockGuard lock(mutex_);
  for (auto& [pattern, feed] : feeds_) {
    for (const auto& stream : feed.streams)
      if (condition(*stream)) stream->end();
    std::erase_if(feed.streams, std::mem_fn(&EventStream::has_ended));
  }
}

std::vector<TopicFeeds::StreamPtr> TopicFeeds::end_all(std::chrono::milliseconds patience) {
  const auto until = std::chrono::steady_clock::now() + patience;
  UniqueLock lock(mutex_);
  for (const auto& [pattern, feed] : feeds_)
    for (const auto& stream : feed.streams) stream->needs_id = stream->is_last_id = true;
  if (!feeds_.empty() && patience.count() > 0 && ask_position(true))
    for (const auto asked = asked_; answered_ < asked;)
      if (position_came_.wait_until(lock, until) == std::cv_status::timeout) break;
  std::vector<StreamPtr> ended;
  for (auto& [pattern, feed] : std::exchange(feeds_, {})) {
    count_drops(pattern, feed);
    hub_.unsubscribe(feed.subscription.id);
    for (const auto& stream : feed.streams) stream->end();
    ended.append_range(feed.streams);
  }
  return ended;
}

std::size_t TopicFeeds::streams() const {
  std::size_t count = 0;
  const LockGuard lock(mutex_);
  for (const auto& [pattern, feed] : feeds_) count += feed.streams.size();
  return count;
}

}  // namespace processhub::gateway
