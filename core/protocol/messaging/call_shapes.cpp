#include "core/protocol/messaging/call_shapes.hpp"

#include <algorithm>
#include <utility>

#include "core/api/error_text.hpp"

namespace processhub::protocol {

namespace {
constexpr std::size_t kLongestReason = 1024;  // of an error that takes the place of an answer
}  // namespace

CallRequest request_of(PostedMessage&& m, const std::string& id, NodeId self, Time now) {
  const auto timeout = m.until != Time{} ? std::max(m.until, now) - now : kCastPatience;
  CallRequest request{m.take(), m.reply.origin ? m.reply.origin : self, m.reply.token, id, timeout, 1};
  request.number = std::move(m.number);
  return request;
}

PostedMessage posted(CallRequest&& request, Time until) {
  if (request.token == 0) return {request.take(), {}, {}, std::move(request.number)};
  return {request.take(), {request.origin, request.token}, until, std::move(request.number)};
}

CallReply reply_of(Token token, Result<Bytes>&& answer) {
  if (answer) return {.token = token, .body = std::move(*answer)};
  const auto& error = answer.error();
  return {.token = token, .code = error.code, .body = error_text(error), .answered = error.answered};
}

Result<Bytes> answer_of(CallReply&& reply) {
  if (reply.code == ErrorCode{}) return std::move(reply.body);
  return error_from_text(reply.code, std::move(reply.body), reply.answered);
}

void give_up_answer(CallReply& reply, std::uint64_t max_message_size, const char* why_else) {
  if (reply.code == ErrorCode{}) {
    reply.code = ErrorCode::no_reply;
    reply.body =
        reply.body.size() > max_message_size ? "the answer is larger than max_message_size" : why_else;
  }
  reply.body.resize(std::min(reply.body.size(), kLongestReason));
}

}  // namespace processhub::protocol
