#include "core/protocol/messaging/call_ends.hpp"

#include <chrono>
#include <utility>

#include "core/protocol/messaging/call_shapes.hpp"

namespace processhub::protocol {

void CallEnds::end(const ReplyRef& to, Result<Bytes>&& result) {
  // The child may have come to this very node.
  if (to.origin == ctx_.self()) return end_here(CallToken(to.token), std::move(result));
  auto reply = reply_of(to.token, std::move(result));
  if (links_.has_session(to.origin) || !keep(to.origin, reply)) send(to.origin, reply);
}

void CallEnds::send(NodeId origin, CallReply& reply) {
  if (links_.give(origin, reply, Sending::as_answer(reply))) return;
  // That node reads too slowly. Whoever waits there is told at least that much, at once.
  give_up_answer(reply, ctx_.config.max_message_size,
                 "the answer cannot be sent: the link's send buffer is full");
  if (links_.give(origin, reply, Sending::as_answer(reply, Sending::kSpare))) return;
  ctx_.count_dead_letter(links_.has_session(origin) ? ErrorCode::overloaded : ErrorCode::node_down);
}

/// While a node joins, a call can be forwarded to it before it has met the origin.
bool CallEnds::keep(NodeId origin, CallReply& reply) {
  constexpr Duration kLongestWait = std::chrono::seconds(5);
  const auto member = membership_.members().find(origin);
  const bool is_gone = member != membership_.members().end() && (member->second.liveness == Liveness::down ||
                                                                 member->second.liveness == Liveness::left);
  if (is_gone || unsent_bytes_ >= ctx_.config.link_ring_bytes) return false;
  unsent_bytes_ += sizeof(Unsent) + reply.body.size();
  unsent_.push_back({origin, std::move(reply), ctx_.now + kLongestWait});
  return true;
}

void CallEnds::on_session_up(NodeId peer) {
  for (auto& unsent : std::exchange(unsent_, {})) {
    if (unsent.origin != peer) {
      unsent_.push_back(std::move(unsent));
    } else {
      unsent_bytes_ -= sizeof(Unsent) + unsent.reply.body.size();
      send(peer, unsent.reply);
    }
  }
}

void CallEnds::tick() {
  for (; next_deadline() <= ctx_.now; unsent_.pop_front()) {
    unsent_bytes_ -= sizeof(Unsent) + unsent_.front().reply.body.size();
    ctx_.count_dead_letter(ErrorCode::node_down);
  }
}

void CallEnds::end_here(CallToken token, Result<Bytes>&& result) {
  if (token.kind() == CallToken::Kind::drain) return drains_.on_answer(token);
  calls_.complete(token, std::move(result));
}

void CallEnds::fail(const CallRequest& request, Error error) {
  if (request.token == 0) {
    if (traits_of(request.kind()).may_be_lost) return;
    ctx_.count_dead_letter(error.code);
    ctx_.hook(hook::DeadLetter{request.id, request.message, std::move(error.message)});
    return;
  }
  end({request.origin, request.token}, error_after_retry(request.number, std::move(error)));
}

}  // namespace processhub::protocol
