// Messages for another instance of a child than the active one. They are in no order with those to the active
// one.
#include <memory>
#include <string>
#include <utility>

#include "core/protocol/messaging/call_router.hpp"

namespace processhub::protocol {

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
  // A passive instance of a durable child only reads, and no cast is meant for that.
  if (to != nullptr && to->role == Role::passive && request.token == 0 && child->durable()) {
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

}  // namespace processhub::protocol
