#include "core/protocol/messaging/call_router.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "core/api/entity_declarations.hpp"
#include "core/api/error_text.hpp"
#include "core/base/hash.hpp"
#include "core/base/mutation.hpp"
#include "core/base/text/strings.hpp"
#include "core/protocol/messaging/call_shapes.hpp"
#include "core/protocol/placement/rivals.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {

/// Nobody starts an entity, so for an id of that form a missing type is the likelier cause.
std::string unknown_id(std::string_view id) {
  const auto type = entity_type_in(id);
  return "no child '" + shortened(id) + "'" +
         (type.empty() ? "" : ", and no node declares the entity type '" + shortened(type) + "'");
}

}  // namespace

namespace {
constexpr std::uint32_t kMaxHops = 8;
}  // namespace

CallRouter::CallRouter(Context& context, Registry& registry, Links& links, Membership& membership,
                       Supervisor& supervisor, const Placement& placement, ChangeFeed& feed,
                       Activations& activations)
    : ctx_(context),
      registry_(registry),
      links_(links),
      membership_(membership),
      supervisor_(supervisor),
      feed_(feed),
      activations_(activations),
      recipients_(context, membership),
      ready_(context),
      drains_(context, links, ready_),
      calls_(context, registry, links, placement.facts().partitions()),
      ends_(context, links, membership, calls_, drains_),
      held_(context, registry, membership, placement, ends_, ready_),
      queries_(context, membership, placement.facts().partitions(), feed) {}

void CallRouter::on(event::SendMessage&& call) {
  CallRequest request{call.take(), ctx_.self(), 0, std::move(call.id), call.timeout};
  request.to = std::move(call.to);
  open_envelope(request);  // a program may have written it, with call_raw
  if (!call.answer) return cast_on(std::move(request));
  const auto deadline = ctx_.now + call.timeout;
  request.token = calls_.open(request.id, deadline, std::move(call.answer)).value();
  const bool retry = call.retry;
  if (retry || is_handled_once(request, false)) {  // a later attempt may meet a durable child with that id
    request.number = calls_.new_number(retry);
    calls_.repeat(request, retry || calls_.is_durable_child(request.id));
  }
  route(std::move(request), deadline);
}

/// Durable children deduplicate calls, and an unknown child may be durable: a node without a store learns of
/// those by joining. A call to a chosen instance is repeated only with `retry`.
bool CallRouter::is_handled_once(const CallRequest& request, bool retry) {
  if (request.to && !retry) return false;
  if (request.key) return true;
  const auto* child = registry_.winner(request.id);
  if (child == nullptr) return feed_.has_store() || !membership_.joined() || calls_.is_durable(request.id);
  return child->durable() || request.kind() == MessageKind::send;
}

/// The workers of this node share a long body.
void CallRouter::broadcast_to(const event::Broadcast& b, const Broadcasts::Body& body, const Child& child) {
  constexpr std::size_t kWorthSharing = 256;
  const bool shares = body->body.size() > kWorthSharing && !has_system_prefix(b.message);
  CallRequest request{{b.message}, ctx_.self(), 0, child.spec->spec.id, kCastPatience};
  request.caller = b.caller;
  const auto until = ctx_.now + kCastPatience;
  const bool is_for_all = (recipients_.prefers_local() || b.everyone) && child.entries().size() > 1;
  if (const auto* local = shares && !is_for_all ? open_route(request.id, 0).local : nullptr) {
    auto message = posted(std::move(request), until);
    message.shared = body;
    return ctx_.emit(effect::Post{local->serial, std::move(message), local->uid});
  }
  request.body = body->body;
  ctx_.shares.broadcasts.spend(request.body.size() >> 10);  // to copy a KiB takes about as long as a delivery
  is_for_all ? tell_every_instance(child, request, until) : route(std::move(request), until);
}

void CallRouter::on(NodeId from, CallRequest&& request) {
  if (request.flush && request.token == 0) {  // RouteDrains::announce()
    drains_.inherit(request.id, {from, true});
    if (const auto* child = registry_.winner(request.id)) close_direct_way(*child);
    return;
  }
  if (!request.origin) request.origin = from;
  if (request.caller && !identifies_callers(from)) request.caller = nullptr;
  auto until = ctx_.now + request.timeout;
  route(std::move(request), until);
}

void CallRouter::on(NodeId, CallReply&& reply) {
  const CallToken token(reply.token);
  ends_.end_here(token, answer_of(std::move(reply)));
}

void CallRouter::route(CallRequest&& request, Time until) {
  if (request.key || request.kind() == MessageKind::keyed)
    if (auto good = check_key(request); !good) return ends_.fail(request, good.error());
  if (request.kind() != MessageKind::user && route_own_message(request, until)) return;
  if (request.to && route_to_instance(request, until)) return;
  if (!held_.waits_behind(request) && try_route(request, until)) return;
  held_.hold(std::move(request), until);
}

/// False: it has to wait.
bool CallRouter::try_route(CallRequest& request, Time until) {
  auto* child = registry_.winner(request.id);
  if (child != nullptr ? child->is_entity() : activations_.kind_of(request.id) != EntityKind::none)
    return try_route_to_entity(request, until);
  if (child == nullptr) {
    if (has_cut_join_short(membership_))
      return ends_.fail(request, ErrorCode::stopped, "this node leaves before it has joined"), true;
    if (!membership_.joined() || feed_.look_for(request.id)) return false;
    ends_.fail(request, ErrorCode::no_such_child, unknown_id(request.id));
    return true;
  }
  if (request.number && request.number->strict && !child->durable()) {  // it was not known when the call came
    ends_.fail(request, ErrorCode::refused, kOnlyOnce);
    return true;
  }
  if (child->value->failed) {
    // `CallOptions::retry` repeats a call after `stopped`; a quarantine lasts until an operator acts.
    const auto code = child->value->quarantined() ? ErrorCode::start_failed : ErrorCode::stopped;
    ends_.fail(request, child_failure(code, request.id, child->value->why));
    return true;
  }
  const auto to = route_to_child(*child, request.hops);
  if (!to.node) return false;
  to.local != nullptr ? deliver(request, *to.local, until) : send(request, to.node, until);
  return true;
}

Route CallRouter::route_to_child(const Child& child, std::uint32_t hops) {
  const auto* to = recipients_.active(child);
  // One that is only prepared here gets all there is when it runs, whatever the tables still say.
  if (to == nullptr || supervisor_.is_prepared(child.uid) || recipients_.starts_here(child, *to)) return {};
  // The copy that ranks higher may be an unused one, which is about to stop.
  if ((child.loser != kNoSlot || child.entries().size() > 1) && !child.durable() &&
      (has_running_rival(child, registry_, membership_) ||
       (!recipients_.prefers_local() && running_copies(child, membership_) > 1)))
    return {};
  if (hops == 0 && !keeps_order(child, to->node)) return {};
  if (to->node != ctx_.self()) return {to->node, nullptr, child.durable()};
  const auto* local = supervisor_.find(child.uid);
  if (local == nullptr || local->state != LocalState::running) return {};
  return {to->node, local, child.durable()};
}

Route CallRouter::open_route(std::string_view id, std::uint32_t hops) {
  const auto* child = registry_.winner(id);
  if (child == nullptr || child->value->failed) return {};
  const auto& known_id = child->spec->spec.id;
  if (held_.contains(known_id) && !mutated(Mutation::data_path_overtakes)) return {};
  if (!child->is_entity()) return route_to_child(*child, hops);
  auto route = route_to_activation(known_id, hops);
  route.durable = child->durable();
  return route;
}

void CallRouter::deliver(CallRequest& request, const LocalChild& local, Time until) {
  if (request.flush) return ends_.end({request.origin, request.token}, Bytes{});
  if (!local.durable() && request.key)
    return ends_.fail(request, key_unsupported("'" + request.id + "' is not durable"));
  ctx_.emit(effect::Post{local.serial, posted(std::move(request), until), local.uid});
}

void CallRouter::send(CallRequest& request, NodeId to, Time until) {
  if (request.key)
    if (auto knows = check_knows_keys_and_views(to, request); !knows)
      return ends_.fail(request, knows.error());
  if (++request.hops > kMaxHops)
    return ends_.fail(request, ErrorCode::moved,
                      "child '" + request.id + "' keeps moving: the message was forwarded too many times");
  // Its caller has given up, and may have sent later calls on a shorter way.
  if (request.token != 0 && request.hops > 1 && until <= ctx_.now)
    return ends_.fail(request, ErrorCode::timeout,
                      "child '" + request.id + "' moved before it handled the call");
  request.timeout = std::max(Duration::zero(), until - ctx_.now);
  const NodeId origin = request.origin;
  if (origin == ctx_.self()) request.origin = {};  // the receiver knows who sends
  if ((request.caller || request.trace) && !identifies_callers(to)) drop_extension(request);
  // An older node without a store has no use for a number, and may be too old to decode it.
  if (request.number && !feed_.has_store() && !identifies_callers(to) && feed_.lacks_store(to))
    request.number = nullptr;
  const bool sent = links_.give(to, request, Sending::in_flow(hash64(request.id)));
  request.origin = origin;
  if (!sent) {
    if (const auto most = ctx_.config.max_message_size; request.body.size() + request.message.size() > most)
      return ends_.fail(request, ErrorCode::invalid,
                        "the message is larger than max_message_size, which is " + std::to_string(most));
    auto code = links_.has_session(to) ? ErrorCode::overloaded : ErrorCode::node_down;
    return ends_.fail(request, code, "cannot send to " + to.str());
  }
  if (origin == ctx_.self() && request.token != 0) calls_.sent(CallToken(request.token), to);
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
  calls_.expire(feed_.silence());
  calls_.send_again([this](CallRequest&& request, Time until) { route(std::move(request), until); });
  ends_.tick();
  drains_.tick();
  held_.tick();
  ready_.tick();
}

Time CallRouter::next_deadline() const {
  return ready_.next_deadline(
      std::min({ends_.next_deadline(), drains_.next_deadline(), held_.next_deadline()}));
}

void CallRouter::fail_held(const Error& error) {
  calls_.give_up_retries();
  held_.end_all(error);
}

void CallRouter::fail_all(const Error& error) {
  fail_held(error);
  calls_.end_all(error);
}

// When what waits for a child goes on, and when threads of this process may hand it messages themselves.

namespace {
constexpr std::size_t kAtOnce = 4'000;  // that waited, in one turn
}  // namespace

void CallRouter::reroute(std::vector<PostedMessage> messages, const std::string& id, bool removed) {
  for (auto& message : messages) {
    message.unshare();
    if (message.reply.origin == ctx_.self()) calls_.own(CallToken(message.reply.token));
  }
  held_.put_back(std::move(messages), id, removed);
  if (const auto* child = registry_.winner(id)) close_direct_way(*child);
}

/// The way to the node that runs it takes more. Else it is tried again in a moment.
bool CallRouter::has_room(const std::string& id) {
  const auto* child = registry_.winner(id);
  const auto* to = child == nullptr ? nullptr : recipients_.active(*child);
  if (to == nullptr || to->node == ctx_.self() || !links_.half_full(to->node)) return true;
  ready_.add_later(id);
  return false;
}

/// What waits for a child that goes to `to`: sent there before the word that it runs, as far as there is
/// room.
void CallRouter::forward(const std::string& id, NodeId to) {
  const auto* child = registry_.winner(id);
  if (!held_.contains(id) || child == nullptr || !links_.has_session(to)) return;
  auto budget = kAtOnce;
  held_.pass_on(id, budget, [&](CallRequest& request, Time until) {
    if (links_.half_full(to)) return false;
    // What this node said itself waits until the way over the child's former node is drained.
    if (request.hops == 0 && !keeps_order(*child, to)) return false;
    send(request, to, until);
    return true;
  });
  open_direct_way(id);
}

bool CallRouter::work() {
  auto budget = kAtOnce;
  for (const auto& id : ready_.take()) {
    if (budget > 0)
      held_.pass_on(id, budget, [&](CallRequest& request, Time until) {
        return has_room(id) && try_route(request, until);
      });
    if (budget == 0) ready_.add(id);  // the slice was too small
    open_direct_way(id);
  }
  return broadcasts_.work() || !ready_.empty();
}

void CallRouter::on_child_changed(const Child& child) {
  if (!child.spec) return;
  drains_.note_move(child, child.entries().size() > 1 ? recipients_.active(child) : nullptr);
  close_direct_way(child);
  look_again(child.spec->spec.id);
}

/// Instances of one child have no common order.
bool CallRouter::keeps_order(const Child& child, NodeId to) {
  if (child.entries().size() > 1 && recipients_.prefers_local()) return true;
  return drains_.keeps_order(child, to);
}

/// It serves here now, and threads of this process would hand it messages themselves: not before what waits
/// here, and all that this node sent to it elsewhere, has come.
void CallRouter::close_direct_way(const Child& child) {
  const auto& id = child.spec->spec.id;
  const bool some_wait = held_.contains(id);
  if (!some_wait && !drains_.knows_way(child)) return;  // most
  const auto* own = child.entry_of(ctx_.self());
  if (own == nullptr || !recipients_.serves(*own)) return;
  // Also if messages wait: they may all have been forwarded, and then none of them starts the drain.
  const bool is_drained = keeps_order(child, ctx_.self());
  if ((is_drained && !some_wait) || mutated(Mutation::direct_at_once)) return;
  if (closed_.insert(id).second) ctx_.emit(effect::DirectWay{id, false});
}

/// Called when what waited has been posted, or has gone elsewhere.
void CallRouter::open_direct_way(const std::string& id) {
  if (drains_.contains(id) || held_.contains(id) || !closed_.contains(id)) return;
  // A route that was inherited meanwhile is drained first. A later drain would hold only some messages.
  if (const auto* child = registry_.winner(id)) close_direct_way(*child);
  if (drains_.contains(id)) return;
  closed_.erase(id);
  ctx_.emit(effect::DirectWay{id, true});
}

// Messages for another instance of a child than the active one. They are in no order with those to the active
// one.

/// To all instances it is one message each.
void CallRouter::cast_on(CallRequest&& request) {
  const auto until = ctx_.now + kCastPatience;
  const auto* child =
      request.to && request.to->which == To::Which::all ? registry_.winner(request.id) : nullptr;
  if (child == nullptr) return route(std::move(request), until);
  request.to = nullptr;
  tell_every_instance(*child, request, until);
}

/// Every instance that runs, passive ones too; as one message if none does yet. Those of a durable child get
/// its effect with the record.
void CallRouter::tell_every_instance(const Child& child, const CallRequest& request, Time until) {
  if (child.durable()) return route(CallRequest(request), until);
  bool told = false;
  for (const auto& e : child.entries()) {
    if (!recipients_.answers(e)) continue;
    auto copy = request;
    const auto* local = e.node == ctx_.self() ? supervisor_.find(child.uid) : nullptr;
    if (local != nullptr) {
      deliver(copy, *local, until);
    } else {
      if (!recipients_.prefers_local())
        copy.to = std::make_shared<const Target>(Target{To::Which::node, std::string(e.node.name())});
      send(copy, e.node, until);
    }
    told = true;
  }
  if (!told) route(CallRequest(request), until);
}

/// False: it goes to the active instance, as any other.
bool CallRouter::route_to_instance(CallRequest& request, Time until) {
  const auto* child = registry_.winner(request.id);
  const auto* to = child != nullptr ? recipients_.named(*request.to, *child) : nullptr;
  // A passive instance of a durable child only reads. No cast is meant for that, and only the active instance
  // knows the answer to a call that it has handled before.
  const bool is_retry = request.number && request.number->again && request.to->which == To::Which::any;
  if (to != nullptr && to->role == Role::passive && (request.token == 0 || is_retry) && child->durable()) {
    request.to = nullptr;
    return false;
  }
  const auto* local = to != nullptr && to->node == ctx_.self() ? supervisor_.find(child->uid) : nullptr;
  const bool here = local != nullptr && local->state == LocalState::running;
  const bool there = to != nullptr && to->node != ctx_.self();
  if (here) {
    deliver(request, *local, until);
  } else if (there) {
    send(request, to->node, until);
  } else if (request.to->which == To::Which::node) {
    ends_.fail(request, ErrorCode::no_such_child, recipients_.none_on(request.to->node, request.id, child));
  } else {
    request.to = nullptr;
    return false;
  }
  return true;
}

// What clients send to children: their calls are opened here, and answered through here.

namespace {
constexpr Duration kWayBack = std::chrono::milliseconds(50);
}  // namespace

void CallRouter::on_client(std::uint64_t client, CallRequest&& request) {
  auto until = ctx_.now + std::min(request.timeout, kLongestCall);
  // Only this node knows that a call waits for the store. It must say so before the client gives up.
  if (feed_.has_store() && calls_.may_be_durable(request.id))
    until -= std::clamp(request.timeout / 20, Duration::zero(), kWayBack);
  if (request.flush && request.origin) {
    drains_.inherit(request.id, {request.origin});
    if (const auto* child = registry_.winner(request.id)) close_direct_way(*child);
  }
  request.origin = ctx_.self();
  request.hops = 0;
  if (request.token != 0) {
    request.token = calls_.open_for(client, request.token, request.id, until).value();
    const bool strict = request.number && request.number->strict;
    if (!number_call(request) && strict) return ends_.fail(request, ErrorCode::refused, kOnlyOnce);
    if (request.flush && sends_.holds_flush(request, until)) return;
    return route(std::move(request), until);
  }
  cast_on(std::move(request));
}

/// A client numbers its calls itself, as it may repeat them at another node; this one does it for those that
/// do not. False: its child does not deduplicate it. It keeps the client's number all the same, because a
/// durable child may have the id when it arrives.
bool CallRouter::number_call(CallRequest& request) {
  if (!is_handled_once(request, request.number && request.number->idempotent)) return false;
  if (!request.number) request.number = calls_.new_number();
  calls_.repeat(request, calls_.is_durable_child(request.id));
  return true;
}

}  // namespace processhub::protocol
