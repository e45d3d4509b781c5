#include "core/protocol/messaging/open_calls.hpp"

#include <algorithm>
#include <chrono>
#include <memory>

#include "core/api/error_text.hpp"
#include "core/api/overload.hpp"
#include "core/api/publishing.hpp"
#include "core/api/views.hpp"
#include "core/base/mutation.hpp"
#include "core/protocol/messaging/call_shapes.hpp"

namespace processhub::protocol {

namespace {

/// The loop adopts the direct calls that are due within this time, so it scans them at most 100 times a
/// second.
constexpr Duration kAdoptionAhead = std::chrono::milliseconds(10);

std::string timeout_text(CallToken token, const OpenCall& call) {
  if (call.id.starts_with(kPublishId)) return "the publication was not confirmed in time";
  if (token.kind() != CallToken::Kind::direct) return "no answer from '" + call.id + "' in time";
  const auto timeout = std::chrono::duration_cast<std::chrono::milliseconds>(call.deadline - call.since);
  return "child '" + call.id + "' did not answer within " + std::to_string(timeout.count()) + " ms";
}

bool names_a_node(const OpenCall& call) {
  return call.again && call.again->request.to && call.again->request.to->which == To::Which::node;
}

}  // namespace

inline CallTable::Added OpenCalls::add(CallToken::Kind kind, std::string_view id, Time deadline, NodeId at) {
  const auto added = table_.add(kind);
  auto& call = added.call;
  if (call.id != id) call.id = id;
  call.since = ctx_.now;
  call.deadline = deadline;
  call.due = deadlines_.add(added.token.value(), deadline);
  call.at = at;
  ++size_;
  return added;
}

CallToken OpenCalls::open(std::string_view id, Time deadline, CallAnswer&& answer, NodeId at) {
  const auto added = add(CallToken::Kind::program, id, deadline, at);
  added.call.answer = std::move(answer);
  return added.token;
}

CallToken OpenCalls::open_for(std::uint64_t client, Token client_token, std::string_view id, Time deadline,
                              NodeId at) {
  const auto added = add(CallToken::Kind::client, id, deadline, at);
  added.call.client = client;
  added.call.client_token = client_token;
  return added.token;
}

CallToken OpenCalls::open_own(std::string_view id, Time deadline, CallAnswer&& answer) {
  const auto added = add(CallToken::Kind::core, id, deadline, {});
  added.call.answer = std::move(answer);
  return added.token;
}

OpenCall* OpenCalls::adopt(CallToken token) {
  auto* call = table_.adopt(token);
  if (call == nullptr) return nullptr;
  if (call->again) direct_.on_adopted();
  call->due = deadlines_.add(token.value(), call->deadline);
  call->at = {};
  ++size_;
  return call;
}

inline void OpenCalls::erase(CallToken token, OpenCall& call, ErrorCode code) {
  deadlines_.remove(call.due);
  if (call.again && call.again->request.number) {
    const auto& number = *call.again->request.number;
    token.is_direct() ? direct_.settle(number) : numbers_.settle(number);
  }
  ctx_.meters.call_time.note(ctx_.now - call.since);
  ctx_.meters.calls_ended.note(code);
  --size_;
  table_.erase(token);
}

void OpenCalls::give_up_retries(CallToken token) {
  if (auto* call = table_.find(token); call != nullptr && call->again) call->again->retry.give_up();
}

void OpenCalls::repeat(const CallRequest& request, bool surely) {
  table_.find(CallToken(request.token))->again =
      std::make_unique<OpenCall::Again>(OpenCall::Again{request, {}, surely});
}

CallNumberPtr OpenCalls::new_number(bool idempotent) {
  const auto age = ctx_.identity.started_at + (ctx_.now - ctx_.began);
  auto number = numbers_.next(ctx_.self(), age);
  number.idempotent = idempotent;
  return boxed(number);
}

void OpenCalls::sent(CallToken token, NodeId to) {
  if (auto* call = own(token)) call->at = to;
}

bool OpenCalls::is_durable(const std::string& id) const {
  const auto* child = registry_.winner(id);
  return child != nullptr ? child->durable() : partitions_.kind_of(id) == EntityKind::durable;
}

bool OpenCalls::is_durable_child(const std::string& id) const {
  const auto* child = registry_.winner(id);
  return child != nullptr && child->durable() && !child->is_entity();
}

bool OpenCalls::may_be_durable(const std::string& id) const {
  const auto* child = registry_.winner(id);
  return child == nullptr || child->durable();
}

/// A call that failed is sent again, if it may be and there is time.
bool OpenCalls::goes_on(CallToken token, OpenCall& call, const Error& error) {
  auto& retry = call.again->retry;
  // Overload, the limits on entities and a failed child refuse at once, unless the caller has asked for
  // retries.
  const auto& number = call.again->request.number;
  if ((was_shed(error) || is_child_failure(error)) && number && !number->idempotent) return false;
  const auto is_repeated =
      error.code == ErrorCode::overloaded ? &OpenCalls::is_durable_child : &OpenCalls::is_durable;
  if (!call.again->surely && !(this->*is_repeated)(call.id)) return false;
  if (!retry.again(error, ctx_.now, call.deadline)) return false;
  call.at = {};
  again_.emplace(retry.due(), token);
  return true;
}

void OpenCalls::complete(CallToken token, Result<Bytes>&& result) {
  auto* call = own(token);
  if (call == nullptr) return;  // it ended before: its deadline passed, or its node went down
  if (!result && call->again) {
    if (goes_on(token, *call, result.error())) return;
    result = call->again->retry.truth(result.error());
  }
  const auto code = result ? ErrorCode{} : result.error().code;
  if (token.kind() == CallToken::Kind::client) {
    answer_client(*call, std::move(result));
    return erase(token, *call, code);
  }
  auto answer = std::move(call->answer);
  erase(token, *call, code);
  if (token.kind() == CallToken::Kind::core) return static_cast<void>(answer->finish(result, true));
  ctx_.emit(effect::CompleteCall{std::move(answer), std::move(result)});
}

bool OpenCalls::complete_in_place(CallToken token, std::string_view answer) {
  auto* call = own(token);
  if (call == nullptr || token.kind() == CallToken::Kind::core) return false;
  if (token.kind() == CallToken::Kind::client) {
    if (!answer_client_in_place(*call, answer)) return false;
  } else {
    auto* completed = ctx_.last_effect<effect::CompleteCalls>();
    if (completed == nullptr) completed = &ctx_.emit_open(effect::CompleteCalls{});
    completed->add(std::move(call->answer), answer);
  }
  erase(token, *call, ErrorCode{});
  return true;
}

/// Where a client should send its next message. Any node takes a send or a query, so those answers name none.
NodeId OpenCalls::place_of(const OpenCall& call) const {
  if (call.again && traits_of(call.again->request.kind()).is_for_core) return {};
  return call.at ? call.at : ctx_.self();
}

bool OpenCalls::answer_client_in_place(const OpenCall& call, std::string_view answer) {
  auto* session = links_.clients().session_of(call.client);
  if (session == nullptr) return false;
  if (const auto place = place_of(call); std::exchange(place_, place) != place)
    place_bytes_ = place_bytes(place);
  reply_.clear();
  reply_.add(ReplyView{call.client_token, answer, 0, place_bytes_});
  return session->send_parts(LaneQueue::kShortAnswers, reply_.view()) != nullptr;
}

/// One that is gone, or takes nothing, is not waited for: its call has a deadline on its side, too.
void OpenCalls::answer_client(const OpenCall& call, Result<Bytes>&& result) {
  const bool answered = result.ok();
  auto reply = reply_of(call.client_token, std::move(result));
  if (answered) reply.at = place_of(call);
  if (reply.code == ErrorCode::node_down && !reply.answered && !links_.has_session(call.at))
    reply.at = call.at;
  if (links_.clients().give(call.client, reply, Sending::as_answer(reply))) return;
  give_up_answer(reply, ctx_.config.max_message_size,
                 "the answer cannot be sent: the client reads too slowly");
  links_.clients().give(call.client, reply, Sending::as_answer(reply, Sending::kSpare));
}

/// In the order of their deadlines.
std::vector<CallToken> OpenCalls::open_tokens() {
  std::vector<CallToken> open;
  for (const auto token : deadlines_.all())
    if (table_.find(CallToken(token)) != nullptr) open.emplace_back(token);
  return open;
}

void OpenCalls::on_session_end(NodeId peer, ErrorCode code, bool left) {
  const Error lost{code, "the link to " + peer.str() + " ended with the call in flight"};
  for (const auto token : open_tokens()) {
    auto& call = *table_.find(token);
    if (call.at == peer && !left) {
      complete(token, code == ErrorCode::node_down ? after_death(token, call, lost) : lost);
    } else if (call.at == peer) {
      call.at = {};  // whoever runs the child now answers
      // A copy for the instance on that node would only fail, and hide that answer.
      if (!names_a_node(call)) find_again(token, call, lost);
    } else if (call.at && !left) {
      find_again(token, call, lost);
    }
  }
}

/// The node that it went to may have passed it on, and nobody reports when it is lost there. A second copy
/// does a durable child no harm.
void OpenCalls::find_again(CallToken token, OpenCall& call, const Error& lost) {
  if (call.again && call.again->request.number && is_durable(call.id)) goes_on(token, call, lost);
}

/// Who has numbered a call counts the nodes that die of it. A client does so at whichever node it asks.
Error OpenCalls::after_death(CallToken token, OpenCall& call, Error lost) {
  if (!call.again || !call.again->request.number) return lost;
  const bool ours =
      token.kind() != CallToken::Kind::client || call.again->request.number->caller == ctx_.self().hash();
  auto last = ours ? call.again->deaths.note(call.at) : lost;
  if (!last) return lost;
  call.again->retry.give_up();
  return std::move(*last);
}

void OpenCalls::expire(const std::string& silence) {
  if (table_.earliest_shared() <= ctx_.now)
    for (const auto token : table_.take_shared_until(ctx_.now + kAdoptionAhead)) adopt(token);
  while (deadlines_.earliest() <= ctx_.now && !mutated(Mutation::no_timeouts)) {
    for (const auto value : deadlines_.first()) {
      const CallToken token(value);
      const auto* call = table_.find(token);
      if (call == nullptr) continue;
      if (!call->id.starts_with(find_id({})) && !call->id.starts_with(kPublishId) &&
          timeouts_.note(call->id, ctx_.now))
        ctx_.note(LogPart::workers, LogLevel::warn, "calls time out repeatedly", call->id);
      auto why = timeout_text(token, *call);
      if (!silence.empty() && may_be_durable(call->id)) why += ", " + silence;
      complete(token, Error{ErrorCode::timeout, std::move(why)});
    }
  }
}

Time OpenCalls::next_deadline() const {
  const Time due = next_timeout();
  return again_.empty() ? due : std::min(due, again_.begin()->first);
}

void OpenCalls::give_up_retries() {
  for (const auto token : open_tokens()) give_up_retries(token);
}

void OpenCalls::end_all(const Error& error) {
  for (const auto token : open_tokens())
    complete(token, Error{ErrorCode::unknown, error.message + " with the call in flight"});
}

std::vector<CallAnswer> OpenCalls::abandon_all() {
  for (const auto token : table_.take_shared_until(kNever)) adopt(token);
  std::vector<CallAnswer> waiting;
  for (const auto token : open_tokens()) {
    auto& call = *table_.find(token);
    if (call.answer && token.kind() != CallToken::Kind::core) waiting.push_back(std::move(call.answer));
    erase(token, call, ErrorCode::unknown);
  }
  return waiting;
}

}  // namespace processhub::protocol
