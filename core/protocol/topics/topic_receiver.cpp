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

TopicReceiver::TopicReceiver(Context& context, Links& links, Deliver deliver)
    : ctx_(context), links_(links), deliver_(std::move(deliver)), streams_{{context.self(), {}}} {}

void TopicReceiver::on_own(const TopicNews& news) {
  auto& own = streams_.at(ctx_.self());
  (news.reliable ? own.reliable : own.lossy) = news.order;
}

void TopicReceiver::on(NodeId from, TopicNews&& news) {
  auto& stream = streams_[from];
  if (news.reliable) return take_reliable(from, stream, std::move(news));
  if (news.order <= stream.lossy) return;  // overtaken: it counts as missed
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
  if (stream.reliable >= stream.known) {
    stream.ask_due = kNever;
  } else if (stream.ask_due == kNever || ctx_.now >= stream.ask_due) {
    links_.send(from, Lane::control, TopicAsk{stream.reliable + 1});
    stream.ask_due = ctx_.now + kAskForMissed;
  }
}

void TopicReceiver::on(NodeId from, const TopicMark& mark) {
  auto& stream = streams_[from];
  stream.known = std::max(stream.known, mark.order);
  look_for_gap(from, stream);
}

void TopicReceiver::on(NodeId from, TopicReplay&& replay) {
  auto& stream = streams_[from];
  if (replay.first > stream.reliable + 1) {
    if (!replay.before_your_time) ctx_.stats.topics_missed += replay.first - stream.reliable - 1;
    stream.reliable = replay.first - 1;
    stream.known = std::max(stream.known, stream.reliable);
  }
  stream.ask_due = kNever;  // what is missing now is to be asked for at once
  for (auto& news : replay.news) {
    if (news.order > stream.reliable) keep_early(stream, std::move(news));
  }
  take_early(from, stream);
  look_for_gap(from, stream);
}

bool TopicReceiver::has_all_of(NodeId peer) const {
  const auto stream = streams_.find(peer);
  return stream == streams_.end() || stream->second.reliable >= stream->second.known;
}

void TopicReceiver::on_left(NodeId peer) {
  const auto found = streams_.find(peer);
  if (found == streams_.end()) return;
  auto& stream = found->second;
  for (auto& [order, news] : std::exchange(stream.early, {})) {
    stream.reliable = order;
    deliver(peer, stream, std::move(news));
  }
  stream.early_bytes = 0;
  stream.known = stream.reliable;
  stream.ask_due = kNever;
}

void TopicReceiver::forget(NodeId peer) {
  if (const auto stream = streams_.find(peer); stream != streams_.end()) stream->second.is_forgotten = true;
}

void TopicReceiver::deliver(NodeId from, Stream& stream, TopicNews&& news) {
  stream.last_came = ctx_.now;
  deliver_(from, std::move(news));
}

std::uint64_t TopicReceiver::count_lost_before(NodeId from, const TopicNews& news, bool is_wanted) {
  auto& numbers = streams_.at(from).numbers;
  if (!is_wanted && !news.reliable) {  // whoever subscribes next has missed nothing
    if (!numbers.empty()) numbers.erase({false, news.topic});
    return 0;
  }
  if (numbers.size() >= kMostCountedTopics) numbers.clear();
  const auto last = std::exchange(numbers[{news.reliable, news.topic}], news.number);
  const auto missed = last != 0 && news.number > last + 1 ? news.number - last - 1 : 0;
  ctx_.stats.topics_missed += news.reliable ? 0 : missed;
  return missed;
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
