#include "core/protocol/messaging/call_router.hpp"

#include <algorithm>
#include <utility>

#include "core/base/hash.hpp"
#include "core/base/text/strings.hpp"
#include "core/protocol/messaging/call_shapes.hpp"

namespace processhub::protocol {

namespace {
constexpr std::uint32_t kMaxHops = 8;
}  // namespace

CallRouter::CallRouter(Context& context, Registry& registry, Links& links, Membership& membership,
                       Supervisor& supervisor, const Placement& placement, Durables& durables)
    : ctx_(context),
      registry_(registry),
      links_(links),
      membership_(membership),
      supervisor_(supervisor),
      durables_(durables),
      recipients_(context, membership),
      ready_(context),
      drains_(context, links, ready_),
      calls_(context, registry, links),
      ends_(context, links, calls_, drains_),
      held_(context, registry, membership, placement, ends_, ready_) {}

void CallRouter::on(event::CallChild&& call) {
  const auto deadline = ctx_.now + call.timeout;
  calls_.open(call.token, ctx_.now, deadline, call.id);
  const bool retry = call.retry;
  auto request = request_of(std::move(call), ctx_.self());
  if (is_handled_once(request)) request.number = calls_.new_number();
  if (retry || request.number) calls_.repeat(request.token, request, retry || calls_.is_durable(request.id));
  route(std::move(request), deadline);
}

void CallRouter::on(event::AdoptCall&& adopted) {
  auto& call = adopted.call;
  calls_.open(call.token, adopted.since, adopted.since + call.timeout, call.id);
  if (!adopted.number) return;
  auto request = request_of(std::move(call), ctx_.self());
  request.number = std::move(adopted.number);
  calls_.repeat(request.token, request, true);
}

/// Durable children do that. Of one that is not known yet nobody can say that it is none.
bool CallRouter::is_handled_once(const CallRequest& request) {
  if (request.to) return false;
  const auto* child = registry_.winner(request.id);
  return child == nullptr ? durables_.on() : child->durable();
}

void CallRouter::on(event::CastChild&& cast) { cast_on(request_of(std::move(cast), ctx_.self())); }

void CallRouter::on(event::Broadcast&& b) {
  for (const auto slot : registry_.tagged(b.tag)) {
    auto* child = registry_.at(slot);
    CallRequest request{ctx_.self(), 0, child->spec->spec.id, b.message, b.body, false, kCastPatience, 0};
    const auto until = ctx_.now + kCastPatience;
    if ((recipients_.prefers_local() || b.everyone) && !child->loses && child->entries().size() > 1)
      tell_every_instance(*child, request, until);
    else
      route(std::move(request), until);
  }
}

void CallRouter::on(NodeId from, CallRequest&& request) {
  if (!request.origin) request.origin = from;
  auto until = ctx_.now + request.timeout;
  route(std::move(request), until);
}

void CallRouter::on(NodeId, CallReply&& reply) {
  const auto token = reply.token;
  ends_.end_here(token, answer_of(std::move(reply)));
}

void CallRouter::route(CallRequest&& request, Time until) {
  if (request.to && route_to_instance(request, until)) return;
  if (!held_.waits_behind(request) && try_route(request, until)) return;
  held_.hold(std::move(request), until);
}

/// False: it has to wait.
bool CallRouter::try_route(CallRequest& request, Time until) {
  auto* child = registry_.winner(request.id);
  if (child == nullptr) {
    if (!membership_.joined() || durables_.look_for(request.id)) return false;
    ends_.fail(request, ErrorCode::no_such_child, "no child '" + shortened(request.id) + "'");
    return true;
  }
  if (request.number && request.number->strict && !child->durable()) {  // it was not known when the call came
    ends_.fail(request, ErrorCode::refused, kOnlyOnce);
    return true;
  }
  if (child->value->failed) {
    // Callers retry `stopped` until their deadline; a quarantine lasts until an operator acts.
    const auto code = child->value->quarantined() ? ErrorCode::start_failed : ErrorCode::stopped;
    ends_.fail(request, code, "child '" + request.id + "' failed: " + child->value->why);
    return true;
  }
  const auto* to = recipients_.active(*child);
  // One that is only prepared here gets all there is when it runs, whatever the tables still say.
  if (to == nullptr || supervisor_.is_prepared(child->uid) || recipients_.starts_here(*child, *to))
    return false;
  if (request.hops == 0 && !keeps_order(*child, to->node)) return false;
  if (to->node != ctx_.self()) {
    send(request, to->node, until);
    return true;
  }
  auto* local = supervisor_.find(child->uid);
  if (local == nullptr || local->state != LocalState::running) return false;
  deliver(request, *local, until);
  return true;
}

void CallRouter::deliver(CallRequest& request, const LocalChild& local, Time until) {
  if (request.flush) return ends_.end({request.origin, request.token}, Bytes{});
  ctx_.emit(effect::Post{local.serial, posted(std::move(request), until), local.uid});
}

void CallRouter::send(CallRequest& request, NodeId to, Time until) {
  if (++request.hops > kMaxHops)
    return ends_.fail(request, ErrorCode::moved, "child '" + request.id + "' moves faster than the message");
  // Its caller has given up, and may have sent later calls on a shorter way.
  if (request.token != 0 && request.hops > 1 && until <= ctx_.now)
    return ends_.fail(request, ErrorCode::timeout,
                      "child '" + request.id + "' has moved before it got to the call");
  request.timeout = std::max(Duration::zero(), until - ctx_.now);
  const NodeId origin = request.origin;
  if (origin == ctx_.self()) request.origin = {};  // the receiver knows who sends
  const bool sent = links_.give(to, request, Sending::in_flow(hash64(request.id)));
  request.origin = origin;
  if (!sent) {
    if (const auto most = ctx_.config.max_message_size; request.body.size() + request.message.size() > most)
      return ends_.fail(request, ErrorCode::invalid,
                        "the message is larger than max_message_size, which is " + std::to_string(most));
    auto code = links_.has_session(to) ? ErrorCode::overloaded : ErrorCode::node_down;
    return ends_.fail(request, code, "cannot send to " + to.str());
  }
  if (origin == ctx_.self() && request.token != 0) calls_.sent(request.token, to);
}

void CallRouter::on_session_end(NodeId peer) {
  drains_.on_session_end(peer);
  const auto code = membership_.is_up(peer) ? ErrorCode::unknown : ErrorCode::node_down;
  recipients_.on_session_end(peer);
  const auto member = membership_.members().find(peer);
  const bool left = member != membership_.members().end() && member->second.liveness == Liveness::left;
  calls_.on_session_end(peer, code, left);
}

void CallRouter::tick() {
  calls_.expire(durables_.silence());
  calls_.send_again([this](CallRequest&& request, Time until) { route(std::move(request), until); });
  drains_.tick();
  held_.tick();
  ready_.tick();
}

Time CallRouter::next_deadline() const {
  return ready_.next_deadline(
      std::min({calls_.next_deadline(), drains_.next_deadline(), held_.next_deadline()}));
}

void CallRouter::fail_held(const Error& error) {
  calls_.give_up_retries();
  held_.end_all(error);
}

void CallRouter::fail_all(const Error& error) {
  fail_held(error);
  calls_.end_all(error);
}

}  // namespace processhub::protocol
