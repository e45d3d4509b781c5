#include "core/protocol/messaging/call_ends.hpp"

#include <utility>

#include "core/api/sending.hpp"
#include "core/protocol/messaging/call_shapes.hpp"

namespace processhub::protocol {

void CallEnds::end(const ReplyRef& to, Result<Bytes>&& result) {
  // The child may have come to this very node.
  if (to.origin == ctx_.self()) return end_here(to.token, std::move(result));
  auto reply = reply_of(to.token, std::move(result));
  if (links_.give(to.origin, reply, Sending::as_answer(reply))) return;
  // That node reads too slowly. Whoever waits there is told at least that much, at once.
  give_up_answer(reply, ctx_.config.max_message_size, "the answer does not fit into the link, which is full");
  if (links_.give(to.origin, reply, Sending::as_answer(reply, Sending::kSpare))) return;
  ctx_.count_dead_letter(links_.has_session(to.origin) ? ErrorCode::overloaded : ErrorCode::node_down);
}

void CallEnds::end_here(Token token, Result<Bytes>&& result) {
  if (RouteDrains::asked(token)) return drains_.on_answer(token);
  calls_.complete(token, std::move(result));
}

void CallEnds::fail(const CallRequest& request, ErrorCode code, std::string text) {
  if (request.token == 0) {
    if (request.message == kDoorbell) return;
    ctx_.count_dead_letter(code);
    ctx_.hook(hook::DeadLetter{request.id, request.message, std::move(text)});
    return;
  }
  end({request.origin, request.token}, error_after_retry(request.number, {code, std::move(text)}));
}

}  // namespace processhub::protocol
