#include "core/protocol/topics/topic_sender.hpp"

#include <algorithm>

namespace processhub::protocol {

namespace {

constexpr Duration kFirstMark = std::chrono::milliseconds(50);
constexpr Duration kLastMark = std::chrono::seconds(5);

}  // namespace

TopicNews TopicSender::publish(event::PublishTopic&& e) {
  if (numbers_.size() >= kMostCountedTopics) numbers_.clear();  // they begin anew
  TopicNews news;
  news.number = ++numbers_[{e.reliable, e.topic}];
  news.topic = std::move(e.topic);
  news.message = std::move(e.message);
  news.body = std::move(e.body);
  news.reliable = e.reliable;
  news.order = e.reliable ? ++reliable_ : ++lossy_;
  publications_.publish(news);
  // The last one may be lost, and nobody would notice: marks follow, ever more rarely.
  if (news.reliable) mark_wait_ = kFirstMark;
  if (news.reliable) mark_due_ = ctx_.now + mark_wait_;
  return news;
}

void TopicSender::on(NodeId from, const TopicAsk& ask) {
  const auto kept = own_.first(ctx_.self(), reliable_ + 1);
  const auto since = since_.contains(from) ? since_.at(from) + 1 : 1;
  TopicReplay replay;
  replay.first = std::max({ask.from, kept, since});
  replay.before_your_time = replay.first == since && since > ask.from;
  std::size_t bytes = 0;
  own_.after(ctx_.self(), replay.first - 1, [&](const auto& item) {
    replay.news.push_back(item->news());
    bytes += size_of(replay.news.back());
    return bytes < kReplayBytes;
  });
  links_.send(from, Lane::data, replay, Sending::in_flow(0));
}

/// A newcomer gets what is published from now on; one whose session only broke, what it lacks.
void TopicSender::on_session_up(NodeId peer) {
  since_.try_emplace(peer, reliable_);
  tell_mark(peer);
}

void TopicSender::tell_mark(NodeId peer) {
  if (reliable_ > 0) links_.send(peer, Lane::control, TopicMark{reliable_});
}

void TopicSender::tick() {
  if (ctx_.now < mark_due_) return;
  publications_.publish(TopicMark{reliable_});
  mark_wait_ = std::min(mark_wait_ * 2, kLastMark);
  mark_due_ = ctx_.now + mark_wait_;
}

}  // namespace processhub::protocol
