// What clients send to children: their calls are opened here, and answered through here.
#include <algorithm>
#include <chrono>
#include <utility>

#include "core/protocol/messaging/call_router.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kLongestCall = std::chrono::hours(24);  // what a client says is only a wish
constexpr Duration kWayBack = std::chrono::milliseconds(50);
}  // namespace

void CallRouter::on_client(std::uint64_t client, CallRequest&& request) {
  auto until = ctx_.now + std::min(request.timeout, kLongestCall);
  // Only this node knows that a call waits for the store. It must say so before the client gives up.
  if (durables_.on() && calls_.may_be_durable(request.id))
    until -= std::clamp(request.timeout / 20, Duration::zero(), kWayBack);
  request.origin = ctx_.self();
  request.hops = 0;
  if (request.token != 0) {
    request.token = calls_.open_for(client, request.token, until, request.id);
    const bool strict = request.number && request.number->strict;
    number_call(request);
    if (strict && !request.number) return ends_.fail(request, ErrorCode::refused, kOnlyOnce);
    return route(std::move(request), until);
  }
  cast_on(std::move(request));
}

/// A client numbers its calls itself, as it may repeat them at another node; this one does it for those that
/// do not.
void CallRouter::number_call(CallRequest& request) {
  if (!is_handled_once(request)) {
    request.number = nullptr;
  } else {
    if (!request.number) request.number = calls_.new_number();
    calls_.repeat(request.token, request, calls_.is_durable(request.id));
  }
}

bool CallRouter::on_client(std::uint64_t client, const AdminRequest& request) {
  const bool everyone = request.verb == "broadcast-all";
  if (!everyone && request.verb != "broadcast") return false;
  auto args = decode<BroadcastArgs>(request.args);
  links_.clients().send(client, reply_to(request, args ? Result<void>() : args.error()));
  if (args)
    on(event::Broadcast{std::move(args->tag), std::move(args->message), std::move(args->body), everyone});
  return true;
}

}  // namespace processhub::protocol
