// What CallRouter does for entities, and for the library's own messages: sends, confirmed publications, keyed
// calls, queries and replays.
#include <utility>

#include "core/protocol/messaging/call_router.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

/// False: it is an ordinary message.
bool CallRouter::route_own_message(CallRequest& request, Time until) {
  if (request.kind() == MessageKind::doorbell && request.token == 0)
    return route_doorbell(std::move(request)), true;
  if (request.kind() == MessageKind::find) return route_find(request, until), true;
  if (request.kind() == MessageKind::replay) return route_replay(request, until), true;
  if (request.kind() != MessageKind::send && request.kind() != MessageKind::publish) return false;
  calls_.give_up_retries(CallToken(request.token));
  if (request.kind() == MessageKind::send)
    sends_.store(request, until);
  else if (request.token != 0 && request.origin == ctx_.self())
    confirm_(std::move(request), until);
  else
    ends_.fail(request, ErrorCode::invalid, "publish: the request is malformed");
  return true;
}

bool CallRouter::identifies_callers(NodeId node) const {
  const auto member = membership_.members().find(node);
  return member != membership_.members().end() && knows_keys_and_views(member->second.record.types);
}

/// An older node would not handle these messages, and passes on whatever a client claims about itself.
Result<void> CallRouter::check_knows_keys_and_views(NodeId node, const CallRequest& request) const {
  if (node == ctx_.self()) return {};
  const auto member = membership_.members().find(node);
  if (member == membership_.members().end() || !member->second.record.types)
    return {ErrorCode::moved,
            ctx_.self().str() + " has not completed a handshake with " + node.str() + " yet"};
  if (knows_keys_and_views(member->second.record.types)) return {};
  return refusal_by_older_node(node, request.key != nullptr);
}

Result<void> CallRouter::check_key(const CallRequest& request) {
  if (!is_well_formed(request.key.get(), request.kind()))
    return {ErrorCode::invalid, "the request with an idempotency key is malformed"};
  if (auto knows = check_knows_keys_and_views(request.origin, request); !knows) return knows;
  // Each of its copies is checked as a send.
  if (request.kind() == MessageKind::publish) return check_idempotency_key(request.key->key);
  if (request.token == 0 || request.to || !request.number)
    return {ErrorCode::invalid, "an idempotency key is only for a call or send to the active instance"};
  const auto* child = registry_.winner(request.id);
  if (child != nullptr ? !child->durable() : activations_.kind_of(request.id) == EntityKind::in_memory)
    return key_unsupported("'" + request.id + "' is not durable");
  if (const auto format = feed_.format(); format == 1 || format == 2)
    return key_unsupported(store::kNeedsFormat3);
  return check_idempotency_key(request.key->key);
}

void CallRouter::route_find(CallRequest& request, Time until) {
  if (auto knows = check_knows_keys_and_views(request.origin, request); !knows)
    return ends_.fail(request, knows.error());
  auto find = decode<FindRequest>(request.body);
  if (!find || request.token == 0)
    return ends_.fail(request, ErrorCode::invalid, "find: the request is malformed");
  const auto node = queries_.node_for(*find);
  if (!node) return ends_.fail(request, node.error());
  if (*node != ctx_.self()) return send(request, *node, until);
  queries_.find(std::move(*find), until,
                [this, to = ReplyRef{request.origin, request.token}](Result<Bytes> page) {
                  ends_.end(to, std::move(page));
                });
}

void CallRouter::route_replay(CallRequest& request, Time until) {
  if (request.token == 0 || !check_knows_keys_and_views(request.origin, request))
    return ends_.fail(request, ErrorCode::refused, "only a node can ask for earlier publications");
  auto outcome = replay_(request);
  if (const auto* node = std::get_if<NodeId>(&outcome)) return send(request, *node, until);
  ends_.end({request.origin, request.token}, std::get<Result<Bytes>>(std::move(outcome)));
}

void CallRouter::on_stored(const store::Send& send, const store::Send::Answer& answer) {
  for (auto& [flush, until] : sends_.on_stored(send, answer)) route(std::move(flush), until);
}

/// A doorbell is not held here: an activation that starts later reads its inbox anyway, or the poll rings
/// again. Only the wait for room is different, and ActivationLimits keeps it.
void CallRouter::route_doorbell(CallRequest&& doorbell) {
  const auto until = ctx_.now + kCastPatience;
  const auto* child = registry_.winner(doorbell.id);
  const LocalChild* local = nullptr;
  NodeId to;
  if (child != nullptr && !child->is_entity()) {
    const auto* entry = child->durable() ? recipients_.active(*child) : nullptr;
    if (entry != nullptr && entry->node == ctx_.self()) local = supervisor_.find(child->uid);
    if (entry != nullptr && entry->node != ctx_.self()) to = entry->node;
  } else if (activations_.kind_of(doorbell.id) == EntityKind::durable) {
    local = activations_.find(doorbell.id);
    const auto hop = route_of_entity(doorbell.id, doorbell.hops);
    if (hop.kind == EntityHop::activate) static_cast<void>(activations_.activate(doorbell, until));
    to = hop.to;
  }
  if (local != nullptr && local->saves()) deliver(doorbell, *local, until);
  if (to) send(doorbell, to, until);
}

EntityHop CallRouter::route_of_entity(const std::string& id, std::uint32_t hops) {
  return activations_.route(id, hops, [this](const Entry& e) { return recipients_.serves(e); });
}

Route CallRouter::route_to_activation(const std::string& id, std::uint32_t hops) {
  const auto hop = route_of_entity(id, hops);
  if (hop.kind != EntityHop::forward && hop.kind != EntityHop::deliver) return {};
  const auto node = hop.to ? hop.to : ctx_.self();
  if (hops == 0 && !drains_.keeps_order(id, node)) return {};
  return {node, hop.kind == EntityHop::deliver ? activations_.find(id) : nullptr};
}

/// False: it has to wait.
bool CallRouter::try_route_to_entity(CallRequest& request, Time until) {
  if (request.token == 0 && request.kind() == MessageKind::doorbell)
    return route_doorbell(std::move(request)), true;
  if (request.number && request.number->strict && !calls_.is_durable(request.id))
    return ends_.fail(request, ErrorCode::refused, kOnlyOnce), true;
  const auto hop = route_of_entity(request.id, request.hops);
  if (hop.kind == EntityHop::wait) return false;
  if (hop.kind == EntityHop::nowhere) {
    if (request.token == 0) return activations_.retry_later(request.id), false;  // a node may come
    return ends_.fail(request, activations_.why_nowhere(request.id)), true;
  }
  if (request.hops == 0 && !drains_.keeps_order(request.id, hop.to ? hop.to : ctx_.self())) return false;
  if (hop.kind == EntityHop::forward) {
    send(request, hop.to, until);
  } else if (hop.kind == EntityHop::deliver) {
    deliver(request, *activations_.find(request.id), until);
  } else if (request.flush) {
    ends_.end({request.origin, request.token}, Bytes{});
  } else if (request.token == 0 && request.kind() == MessageKind::cycle_probe) {
    return true;  // a dormant entity is in no cycle
  } else if (const auto begun = activations_.activate(request, until); !begun) {
    ends_.fail(request, begun.error().code, begun.error().message);
  } else {
    return false;
  }
  return true;
}

void CallRouter::call_own(CallRequest&& request, Time deadline, std::function<void(Result<Bytes>)> then) {
  request.token = calls_.open_own(request.id, deadline, std::make_shared<CallTo>(std::move(then))).value();
  request.timeout = deadline - ctx_.now;
  if (!request.number) number_call(request);
  route(std::move(request), deadline);
}

}  // namespace processhub::protocol
