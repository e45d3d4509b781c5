#include "core/protocol/topics/topic_receiver.hpp"

#include <algorithm>
#include <utility>

namespace processhub::protocol {

namespace {

constexpr std::size_t kMaxEarly = 10'000;
constexpr Duration kAskForMissed = std::chrono::milliseconds(200);
/// A worker that moves just then may still need the last publications of a node that is gone.
constexpr Duration kKeptAfterEnd = std::chrono::minutes(1);

}  // namespace

TopicReceiver::TopicReceiver(Context& context, Links& links, LossMeter& meter, Deliver deliver, Lose lose)
    : ctx_(context),
      links_(links),
      meter_(meter),
      deliver_(std::move(deliver)),
      lose_(std::move(lose)),
      streams_{{context.self(), {}}} {}

void TopicReceiver::on_own(const TopicNews& news) {
  auto& own = streams_.at(ctx_.self());
  (news.reliable ? own.reliable : own.lossy) = news.order;
}

void TopicReceiver::on(NodeId from, TopicNews&& news) {
  auto& stream = streams_[from];
  if (news.reliable) return take_reliable(from, stream, std::move(news));
  if (news.order <= stream.lossy) return;  // resent, or overtaken
  stream.lossy = news.order;
  deliver(from, stream, std::move(news));
}

void TopicReceiver::take_reliable(NodeId from, Stream& stream, TopicNews&& news) {
  stream.known = std::max(stream.known, news.order);
  if (news.order <= stream.reliable) return;
  if (news.order == stream.reliable + 1) {
    stream.reliable = news.order;
    deliver(from, stream, std::move(news));
  } else if (stream.early.size() < kMaxEarly && stream.early_bytes < TopicLog::kMostBytes) {
    keep_early(stream, std::move(news));
  }
  take_early(from, stream);
  look_for_gap(from, stream);
}

void TopicReceiver::keep_early(Stream& stream, TopicNews&& news) {
  const auto size = size_of(news);
  if (stream.early.emplace(news.order, std::move(news)).second) stream.early_bytes += size;
}

void TopicReceiver::take_early(NodeId from, Stream& stream) {
  auto& early = stream.early;
  while (!early.empty() && early.begin()->first <= stream.reliable + 1) {
    auto news = std::move(early.begin()->second);
    early.erase(early.begin());
    stream.early_bytes -= size_of(news);
    if (news.order <= stream.reliable) continue;
    stream.reliable = news.order;
    deliver(from, stream, std::move(news));
  }
}

/// It asks again for as long as the gap stays.
void TopicReceiver::look_for_gap(NodeId from, Stream& stream) {
  if (stream.reliable >= stream.known || (stream.has_outbox && stream.early.empty())) {
    stream.ask_due = kNever;
  } else if (stream.ask_due == kNever || ctx_.now >= stream.ask_due) {
    links_.send(from, Lane::control, TopicAsk{stream.reliable + 1});
    stream.ask_due = ctx_.now + kAskForMissed;
  }
}

void TopicReceiver::on(NodeId from, const TopicMark& mark) {
  auto& stream = streams_[from];
  stream.known = std::max(stream.known, mark.order);
  stream.known_lossy = std::max(stream.known_lossy, mark.lossy);
  stream.last_mark = ctx_.now;
  look_for_gap(from, stream);
}

// -- gaps

void TopicReceiver::take_gap(NodeId from, Stream& stream, TopicGap gap) {
  gap.publisher = from;
  auto& had = gap.reliable ? stream.reliable : stream.lossy;
  if (gap.upto == 0) {
    meter_.count(LossPlace::link, Missed(), from.str());
  } else {
    if (had >= gap.upto) return;
    if (had != gap.after) gap = TopicGap::inexact(from, gap.reliable, had, gap.upto);
    meter_.count(LossPlace::link, gap.upto - std::exchange(had, gap.upto), from.str());
    stream.last_came = ctx_.now;
  }
  lose_(gap);
}

void TopicReceiver::skip(NodeId from, Stream& stream, bool reliable, std::uint64_t upto) {
  const auto had = reliable ? stream.reliable : stream.lossy;
  if (had < upto) take_gap(from, stream, TopicGap::inexact(from, reliable, had, upto));
}

/// What was before this node's time is a loss only for a subscriber that has come from another node. A gap
/// without counts says just that.
void TopicReceiver::begin(NodeId from, Stream& stream, const TopicReplay& replay) {
  stream.has_outbox = replay.first_lossy != 0;
  if (stream.has_outbox) stream.lossy = std::max(stream.lossy, replay.first_lossy - 1);
  if (replay.first <= stream.reliable + 1) return;
  stream.reliable = replay.first - 1;
  lose_({.publisher = from, .reliable = true, .upto = stream.reliable});
}

void TopicReceiver::on(NodeId from, TopicReplay&& replay) {
  auto& stream = streams_[from];
  if (replay.before_your_time && !stream.has_outbox) begin(from, stream, replay);
  for (auto& gap : replay.lost) take_gap(from, stream, std::move(gap));
  if (replay.first != 0) skip(from, stream, true, replay.first - 1);
  if (replay.first_lossy != 0) skip(from, stream, false, replay.first_lossy - 1);
  stream.known = std::max(stream.known, stream.reliable);
  stream.ask_due = kNever;  // what is missing now is to be asked for at once
  for (auto& news : replay.news) {
    if (news.order > stream.reliable) keep_early(stream, std::move(news));
  }
  take_early(from, stream);
  look_for_gap(from, stream);
}

bool TopicReceiver::has_all_of(NodeId peer) const {
  const auto stream = streams_.find(peer);
  return stream == streams_.end() || (stream->second.reliable >= stream->second.known &&
                                      stream->second.lossy >= stream->second.known_lossy);
}

void TopicReceiver::on_left(NodeId peer) {
  const auto found = streams_.find(peer);
  if (found == streams_.end()) return;
  auto& stream = found->second;
  for (auto& [order, news] : std::exchange(stream.early, {})) {
    skip(peer, stream, true, order - 1);
    stream.reliable = order;
    deliver(peer, stream, std::move(news));
  }
  stream.early_bytes = 0;
  skip(peer, stream, true, stream.known);
  skip(peer, stream, false, stream.known_lossy);
  stream.ask_due = kNever;
}

void TopicReceiver::forget(NodeId peer) {
  if (const auto stream = streams_.find(peer); stream != streams_.end()) stream->second.is_forgotten = true;
}

void TopicReceiver::deliver(NodeId from, Stream& stream, TopicNews&& news) {
  stream.last_came = ctx_.now;
  deliver_(from, std::move(news));
}

/// skip() has counted the reliable ones, and has reported them without their topics.
void TopicReceiver::check_number(NodeId from, const TopicNews& news, bool is_wanted) {
  auto& stream = streams_.at(from);
  if (stream.has_outbox) return;
  auto& numbers = stream.numbers;
  if (!is_wanted && !news.reliable) {  // whoever subscribes next has missed nothing
    if (!numbers.empty()) numbers.erase({false, news.topic});
    return;
  }
  if (numbers.size() >= kMostCountedTopics) numbers.clear();
  const auto last = std::exchange(numbers[{news.reliable, news.topic}], news.number);
  if (last == 0 || news.number <= last + 1) return;
  const Missed loss{news.topic, from, news.number - last - 1, news.reliable, true};
  if (!news.reliable) meter_.count(LossPlace::link, loss, from.str());
  lose_(TopicGap::of(loss));
}

void TopicReceiver::raise(TopicOrders& orders) const {
  const auto raise_one = [&](NodeId publisher, bool reliable, std::uint64_t order) {
    if (order == 0) return;
    auto& known = orders[{publisher, reliable}];
    known = std::max(known, order);
  };
  for (const auto& [publisher, stream] : streams_) {
    raise_one(publisher, true, stream.reliable);
    raise_one(publisher, false, stream.lossy);
  }
}

std::uint64_t TopicReceiver::reliable_order(NodeId publisher) const {
  const auto stream = streams_.find(publisher);
  return stream == streams_.end() ? 0 : stream->second.reliable;
}

std::vector<NodeId> TopicReceiver::purge() {
  std::vector<NodeId> dropped;
  for (const auto& [publisher, stream] : streams_)
    if (stream.is_forgotten && ctx_.now >= stream.last_came + kKeptAfterEnd) dropped.push_back(publisher);
  for (const auto publisher : dropped) streams_.erase(publisher);
  return dropped;
}

void TopicReceiver::tick() {
  for (auto& [from, stream] : streams_)
    if (ctx_.now >= stream.ask_due) look_for_gap(from, stream);
}

Time TopicReceiver::next_deadline() const {
  Time due = kNever;
  for (const auto& [from, stream] : streams_) due = std::min(due, stream.ask_due);
  return due;
}

}  // namespace processhub::protocol
