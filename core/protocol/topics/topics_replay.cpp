// The part of Topics that serves readers with a position, such as the event streams of the gateway.
#include <algorithm>

#include "core/protocol/topics/topics.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {

/// Incarnations follow the wall clock. No node: this one is the oldest.
NodeId oldest_member(const Membership& membership, NodeId self) {
  auto oldest = self;
  for (const auto peer : membership.up_peers())
    if (peer.incarnation() < oldest.incarnation() &&
        knows_keys_and_views(membership.members().at(peer).record.types))
      oldest = peer;
  return oldest != self ? oldest : NodeId();
}

}  // namespace

/// Without its body, and only so that a reader can be told that it has missed it.
void Topics::note_lossy(NodeId publisher, const TopicNews& news) {
  if (!logs_lossy()) return;
  auto note = std::make_shared<NumberedTopic>();
  note->topic = news.topic;
  note->publisher = publisher;
  note->order = news.order;
  note->came = ctx_.now;
  note->arrival = ++arrivals_;
  lossy_log_.add(std::move(note));
}

Replay::Node Topics::replay_node(const Membership& membership) const {
  Replay::Node node{ctx_.self(), ctx_.began, ctx_.now,
                    std::max(others_.forgotten_until(), lossy_log_.forgotten_until())};
  const auto add = [&](NodeId publisher, const TopicLog& log, TopicPosition::Orders heads, Time last_came) {
    const bool is_up = publisher == ctx_.self() || membership.is_up(publisher);
    node.sources.push_back({publisher, true, &log, heads.reliable, last_came, is_up});
    node.sources.push_back({publisher, false, &lossy_log_, heads.lossy, last_came, is_up});
  };
  add(ctx_.self(), own_, {reliable_, lossy_}, ctx_.now);
  for (const auto& [publisher, stream] : streams_)
    // Until the first answer it is not known which of them were before this node's time.
    if (stream.taken != 0 || stream.known == 0)
      add(publisher, others_, {stream.taken, stream.lossy}, stream.last_came);
  for (const auto peer : membership.up_peers())
    if (!streams_.contains(peer)) add(peer, others_, {}, {});
  return node;
}

void Topics::on(const event::AskTopicPosition& ask, const Membership& membership) {
  auto answer = std::make_shared<NumberedTopic>();
  answer->number = ask.number;
  answer->body = encode(replay_node(membership).position());
  ctx_.emit(effect::TopicDelivery{ask.subscription, std::move(answer)});
}

ReplayOutcome Topics::replay(const CallRequest& call, const Membership& membership) const {
  constexpr std::size_t kMostLookedAt = 2'048;  // other calls wait behind it
  constexpr std::uint64_t kMostBytes = 256 << 10;
  const auto request = decode<ReplayRequest>(call.body);
  if (!request || !check_topic_pattern(request->pattern))
    return Result<Bytes>(ErrorCode::invalid, "the request for earlier publications is malformed");
  if (!membership.joined())
    return Result<Bytes>(ErrorCode::stopped, "this node has not joined its cluster yet");
  const auto node = replay_node(membership);
  Replay replay(*request, node);
  const bool is_forwarded = call.origin != ctx_.self();
  if (!replay.is_complete() && request->may_forward && !is_forwarded)
    if (const auto oldest = oldest_member(membership, ctx_.self())) return oldest;
  auto page = replay.read(kMostLookedAt, std::min(kMostBytes, ctx_.config.max_message_size / 4));
  page.is_forwarded = is_forwarded;
  return Result<Bytes>(encode(page));
}

}  // namespace processhub::protocol
