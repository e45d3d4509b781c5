#include "core/protocol/topics/topic_history.hpp"

#include <algorithm>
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

void TopicHistory::add(const std::shared_ptr<NumberedTopic>& publication) {
  publication->arrival = ++arrivals_;
  if (publication->reliable) (publication->publisher == ctx_.self() ? own_ : others_).add(publication);
}

TopicHistory::Reading TopicHistory::read_after(TopicHad had) const {
  const auto& log = log_of(had.publisher);
  Reading reading{backlog_.before(log, had)};
  log.after(had.publisher, had.order, [&](const auto& item) { return reading.items.push_back(item), true; });
  const auto head = std::max({had.order, receiver_.reliable_order(had.publisher),
                              reading.items.empty() ? 0 : reading.items.back()->order});
  reading.lacking = head - had.order - reading.items.size();
  return reading;
}

/// A node passes publications to a client in the order of their arrival. So a client that has had a later one
/// has also had the earlier ones, or a report.
bool TopicHistory::may_lack_unknown_publisher(const std::vector<ClientHad>& had, Time since) const {
  const auto complete_since = std::max(ctx_.began, others_.forgotten_until());
  if (since > complete_since) return false;
  std::map<std::pair<std::string_view, std::uint64_t>, std::uint64_t> orders;
  for (const auto& one : had) orders[{one.name, one.incarnation}] = one.order;
  bool has_had_later = false;
  receiver_.each_publisher([&](NodeId publisher, const TopicReceiver::Position& /*at*/) {
    const auto order = orders.find({publisher.name(), publisher.incarnation()});
    const auto later = log_of(publisher).first_since(publisher, complete_since + Duration(1), 0);
    has_had_later = has_had_later || (order != orders.end() && later != 0 && later <= order->second);
  });
  return !has_had_later;
}

void TopicHistory::forget(NodeId publisher) {
  others_.forget(publisher);
  lossy_.forget(publisher);
}

void TopicHistory::note_lossy(NodeId publisher, const TopicNews& news) {
  if (ctx_.config.gateway.empty()) return;
  auto note = std::make_shared<NumberedTopic>();
  note->topic = news.topic;
  note->publisher = publisher;
  note->order = news.order;
  note->came = ctx_.now;
  note->arrival = ++arrivals_;
  lossy_.add(std::move(note));
}

Replay::Node TopicHistory::replay_node(const Membership& membership) const {
  Replay::Node node{ctx_.self(), ctx_.began, ctx_.now,
                    std::max(others_.forgotten_until(), lossy_.forgotten_until())};
  const auto add = [&](NodeId publisher, const TopicReceiver::Position& at) {
    const bool is_own = publisher == ctx_.self();
    const bool is_up = is_own || membership.is_up(publisher);
    const auto last_came = is_own ? ctx_.now : at.last_came;
    node.sources.push_back({publisher, true, &log_of(publisher), at.reliable, last_came, is_up});
    node.sources.push_back({publisher, false, &lossy_, at.lossy, last_came, is_up});
  };
  auto silent = membership.up_peers();
  receiver_.each_publisher([&](NodeId publisher, const TopicReceiver::Position& at) {
    std::erase(silent, publisher);
    // Until the first answer it is not known which of them were before this node's time.
    if (at.reliable != 0 || at.known == 0) add(publisher, at);
  });
  for (const auto peer : silent) add(peer, {});
  return node;
}

void TopicHistory::on(const event::AskTopicPosition& ask, const Membership& membership) {
  auto answer = std::make_shared<NumberedTopic>();
  answer->number = ask.number;
  answer->body = encode(replay_node(membership).position());
  ctx_.emit(effect::TopicDelivery{ask.subscription, std::move(answer)});
}

ReplayOutcome TopicHistory::replay(const CallRequest& call, const Membership& membership) const {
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
