#include "core/protocol/messaging/pending_calls.hpp"

#include <algorithm>

#include "core/api/sending.hpp"
#include "core/base/mutation.hpp"
#include "core/protocol/messaging/call_shapes.hpp"

namespace processhub::protocol {

void PendingCalls::open(Token token, Time since, Time deadline, const std::string& id) {
  PH_CHECK_COSTLY(pending_.find(token) == nullptr);
  pending_.add(token, {deadlines_.add(token, deadline), {}, id, 0, 0, since, {}});
}

Token PendingCalls::open_for(std::uint64_t client, Token client_token, Time deadline, const std::string& id) {
  const auto token = ++last_client_token_;
  open(token, ctx_.now, deadline, id);
  auto& call = *pending_.find(token);
  call.client = client;
  call.client_token = client_token;
  return token;
}

Token PendingCalls::open_own(Time deadline, const std::string& id, std::function<void(Result<Bytes>)> then) {
  const auto token = open_for(0, 0, deadline, id);
  own_.emplace(token, std::move(then));
  return token;
}

void PendingCalls::give_up_retries(Token token) {
  if (auto* call = pending_.find(token); call != nullptr && call->again) call->again->retry.give_up();
}

void PendingCalls::repeat(Token token, const CallRequest& request, bool surely) {
  pending_.find(token)->again = std::make_unique<Again>(Again{request, {}, surely});
}

CallNumberPtr PendingCalls::new_number() {
  const auto age = ctx_.identity.started_at + (ctx_.now - ctx_.began);
  return std::make_shared<const CallNumber>(numbers_.next(ctx_.self(), age));
}

void PendingCalls::sent(Token token, NodeId to) {
  if (auto* call = pending_.find(token)) call->at = to;
}

bool PendingCalls::is_durable(const std::string& id) const {
  const auto* child = registry_.winner(id);
  return child != nullptr ? child->durable() : partitions_.kind_of(id) == EntityKind::durable;
}

bool PendingCalls::is_durable_child(const std::string& id) const {
  const auto* child = registry_.winner(id);
  return child != nullptr && child->durable() && !child->is_entity();
}

bool PendingCalls::may_be_durable(const std::string& id) const {
  const auto* child = registry_.winner(id);
  return child == nullptr || child->durable();
}

/// A call that failed is sent again, if it may be and there is time.
bool PendingCalls::goes_on(Token token, Pending& call, const Error& error) {
  auto& retry = call.again->retry;
  // The limits on entities refuse at once.
  const auto is_repeated =
      error.code == ErrorCode::overloaded ? &PendingCalls::is_durable_child : &PendingCalls::is_durable;
  if (!call.again->surely && !(this->*is_repeated)(call.id)) return false;
  if (!retry.again(error, ctx_.now, call.due->first)) return false;
  call.at = {};
  again_.emplace(retry.due(), token);
  return true;
}

void PendingCalls::complete(Token token, Result<Bytes>&& result) {
  auto* found = pending_.find(token);
  if (found == nullptr) return;  // it ended before: its deadline passed, or its node went down
  auto& call = *found;
  if (!result && call.again) {
    if (goes_on(token, call, result.error())) return;
    result = call.again->retry.truth(result.error());
  }
  deadlines_.remove(call.due);
  if (call.again && call.again->request.number) numbers_.settle(*call.again->request.number);
  ctx_.meters.call_time.note(ctx_.now - call.since);
  ctx_.meters.calls_ended.note(result ? ErrorCode{} : result.error().code);
  if (call.client != 0)
    answer_client(call, std::move(result));
  else if (token < kClientTokens)
    ctx_.emit(effect::CompleteCall{token, std::move(result)});
  else
    own_.extract(token).mapped()(std::move(result));
  pending_.erase(token);
}

/// One that is gone, or takes nothing, is not waited for: its call has a deadline on its side, too.
void PendingCalls::answer_client(const Pending& call, Result<Bytes>&& result) {
  const bool answered = result.ok();
  auto reply = reply_of(call.client_token, std::move(result));
  // Any node takes a send, so its answer says nothing of where the receiver is.
  if (answered && !(call.again && call.again->request.message == kSendMessage))
    reply.at = call.at ? call.at : ctx_.self();
  if (reply.code == ErrorCode::node_down && !reply.answered && !links_.has_session(call.at))
    reply.at = call.at;
  if (links_.clients().give(call.client, reply, Sending::as_answer(reply))) return;
  give_up_answer(reply, ctx_.config.max_message_size, "the answer does not fit: the client reads too slowly");
  links_.clients().give(call.client, reply, Sending::as_answer(reply, Sending::kSpare));
}

/// By deadline: the order of the table differs between runs.
std::vector<Token> PendingCalls::open_tokens() {
  auto open = deadlines_.all();
  std::erase_if(open, [this](Token token) { return pending_.find(token) == nullptr; });
  return open;
}

/// A call to an entity may have been forwarded to the new peer, which could not answer without a session.
void PendingCalls::on_session_up() {
  const Error lost{ErrorCode::unknown, "the answer may have been lost while a node was joining"};
  for (const auto token : open_tokens()) {
    auto& call = *pending_.find(token);
    if (call.at && partitions_.kind_of(call.id) == EntityKind::durable) find_again(token, call, lost);
  }
}

void PendingCalls::on_session_end(NodeId peer, ErrorCode code, bool left) {
  const Error lost{code, "the link to " + peer.str() + " ended with the call in flight"};
  for (auto token : open_tokens()) {
    auto& call = *pending_.find(token);
    if (call.at == peer && !left) {
      complete(token, code == ErrorCode::node_down ? after_death(call, lost) : lost);
    } else if (call.at == peer) {
      call.at = {};  // whoever runs the child now answers
      find_again(token, call, lost);
    } else if (call.at && !left) {
      find_again(token, call, lost);
    }
  }
}

/// The node that it went to may have passed it on, and nobody tells when it is lost there. A second copy does
/// a durable child no harm.
void PendingCalls::find_again(Token token, Pending& call, const Error& lost) {
  if (call.again && call.again->request.number && is_durable(call.id)) goes_on(token, call, lost);
}

/// Who has numbered a call counts the nodes that die of it. A client does so at whichever node it asks.
Error PendingCalls::after_death(Pending& call, Error lost) {
  if (!call.again || !call.again->request.number) return lost;
  const bool ours = call.client == 0 || call.again->request.number->caller == ctx_.self().hash();
  auto last = ours ? call.again->deaths.note(call.at) : lost;
  if (!last) return lost;
  call.again->retry.give_up();
  return std::move(*last);
}

void PendingCalls::expire(const std::string& silence) {
  while (deadlines_.earliest() <= ctx_.now && !mutated(Mutation::no_timeouts)) {
    for (const auto token : deadlines_.first()) {
      const auto* call = pending_.find(token);
      if (call == nullptr) continue;
      if (timeouts_.note(call->id, ctx_.now))
        ctx_.note(LogPart::workers, LogLevel::warn, "calls time out repeatedly", call->id);
      auto why = "no answer from '" + call->id + "' in time";
      if (!silence.empty() && may_be_durable(call->id)) why += ", " + silence;
      complete(token, Error{ErrorCode::timeout, std::move(why)});
    }
  }
}

Time PendingCalls::next_deadline() const {
  const Time due = deadlines_.earliest();
  return again_.empty() ? due : std::min(due, again_.begin()->first);
}

void PendingCalls::give_up_retries() {
  for (const auto token : open_tokens()) give_up_retries(token);
}

void PendingCalls::end_all(const Error& error) {
  for (auto token : open_tokens())
    complete(token, Error{ErrorCode::unknown, error.message + " with the call in flight"});
}

}  // namespace processhub::protocol
