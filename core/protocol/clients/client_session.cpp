#include "core/protocol/clients/client_session.hpp"
#include "core/base/hash.hpp"

#include <utility>

namespace processhub::protocol {

namespace {

// ZeroMQ keeps a frame until the connection stands, so a hello is lost only with a connection: repeats are
// rare.
constexpr Duration kHelloAgain = std::chrono::seconds(1);
constexpr std::uint64_t kLargest = 1ULL << 30;  // an answer about all children of a large cluster

}  // namespace

bool ClientSession::request(AdminRequest request) {
  if (session_) return session_->send(Lane::control, request);
  waiting_.push_back(std::move(request));
  return true;
}

bool ClientSession::call(const CallRequest& request) {
  return session_ && session_->send(Lane::data, request, Sending::in_flow(hash64(request.id)));
}

Bytes ClientSession::hello() const {
  Hello h;
  h.role = PeerRole::client;
  h.self.id = self_;
  h.nonce = nonce_;
  h.one_node = one_node_;
  h.reports_losses = true;
  Bytes frame;
  put_preamble(frame, FrameType::hello);
  Writer writer(frame);
  put(writer, h);
  return frame;
}

void ClientSession::flush(Time now, std::vector<Bytes>& frames) {
  if (state_ == State::greeting && now >= hello_due_) {
    frames.push_back(hello());
    hello_due_ = now + kHelloAgain;
  }
  if (session_) session_->flush(now, [&](Bytes frame) { frames.push_back(std::move(frame)); });
}

Time ClientSession::next_deadline() const {
  if (state_ == State::greeting) return hello_due_;
  return session_ ? session_->next_deadline() : kNever;
}

void ClientSession::on_frame(Time now, std::string_view frame) {
  auto type = take_preamble(frame);
  if (!type) return end("the peer uses another protocol version, or is not a ProcessHub node");
  switch (*type) {
    case FrameType::hello:
      return on_hello(now, frame);
    case FrameType::refusal:
      return on_refusal(frame);
    case FrameType::session:
      return on_session_frame(now, frame);
    case FrameType::reset:
      // One for a session that never was is an answer to somebody else's frame.
      if (session_ && take_u64(frame) == session_->id()) end("the node does not know this session any more");
      return;
    default:
      return;
  }
}

void ClientSession::on_hello(Time now, std::string_view body) {
  auto h = decode_front<Hello>(body);
  // A hello that answers another nonce belongs to an earlier client at the same address.
  if (!h || h->echo_nonce != nonce_ || state_ != State::greeting) return;
  node_ = h->self.id;
  hub_id_ = std::move(h->hub_id);
  clock_.note(now, h->clock);
  if (h->longest_message > 0) longest_ = h->longest_message;
  has_store_ = offers_store(h->self.types);
  takes_keys_and_queries_ = knows_keys_and_views(h->self.types);
  confirms_publications_ = offers(h->self.types, hash64(kConfirmsOffer));
  has_subscriptions_ = !subscription_offers(h->self.types).empty();
  reports_losses_ = h->reports_losses;
  SessionLimits limits;
  limits.ring_bytes = kLargest;
  limits.max_message = kLargest;
  session_.emplace(session_id(nonce_, h->nonce, self_.hash(), node_.hash()), limits);
  state_ = State::open;
  for (const auto& request : std::exchange(waiting_, {})) {
    if (!session_->send(Lane::control, request)) return end("the request is too large");
  }
}

void ClientSession::on_refusal(std::string_view body) {
  auto refusal = decode_front<Refusal>(body);
  if (!refusal || refusal->to != self_) return;
  end("refused: " + refusal->why);
}

void ClientSession::on_session_frame(Time now, std::string_view rest) {
  auto header = take_session_header(rest);
  if (!header || !session_ || header->session != session_->id()) return;
  const bool good = session_->on_frame(now, *header, rest, [&](const Part& part) {
    if (part.kind == message_kind<Leaving>()) leaving_ = true;
    if (part.kind == message_kind<TopicNews>()) {
      if (auto news = decode_body<TopicNews>(part.body)) news_.emplace_back(std::move(*news));
    } else if (part.kind == message_kind<TopicReplay>()) {
      if (auto replay = decode_body<TopicReplay>(part.body))
        for (auto& gap : replay->lost) news_.emplace_back(std::move(gap));
    } else if (part.kind == message_kind<CallReply>()) {
      if (auto reply = decode_body<CallReply>(part.body, part.owner))
        call_replies_.push_back(std::move(*reply));
    } else if (part.kind == message_kind<AdminReply>()) {
      auto reply = decode_body<AdminReply>(part.body, part.owner);
      if (reply) clock_.note(now, replies_.emplace_back(std::move(*reply)).clock);
    }
  });
  if (!good) end("the node sent a malformed frame");
}

std::optional<AdminReply> ClientSession::take_reply() {
  if (replies_.empty()) return std::nullopt;
  auto reply = std::move(replies_.front());
  replies_.pop_front();
  return reply;
}

std::optional<CallReply> ClientSession::take_call_reply() {
  if (call_replies_.empty()) return std::nullopt;
  auto reply = std::move(call_replies_.front());
  call_replies_.pop_front();
  return reply;
}

std::optional<ClientSession::News> ClientSession::take_news() {
  if (news_.empty()) return std::nullopt;
  auto news = std::move(news_.front());
  news_.pop_front();
  return news;
}

std::optional<Bytes> ClientSession::goodbye() {
  if (!session_) return std::nullopt;
  Bytes frame;
  put_preamble(frame, FrameType::reset);
  put_u64(frame, session_->id());
  end("closed");
  return frame;
}

void ClientSession::end(std::string why) {
  state_ = State::ended;
  why_ = std::move(why);
  session_.reset();
}

}  // namespace processhub::protocol
