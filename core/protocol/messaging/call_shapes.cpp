#include "core/protocol/messaging/call_shapes.hpp"

#include <algorithm>
#include <utility>

#include "core/api/error_text.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {
constexpr std::size_t kLongestReason = 1024;  // of an error that takes the place of an answer
}  // namespace

CallRequest request_of(event::CallChild&& call, NodeId self, Token token) {
  return {self,
          token,
          std::move(call.id),
          std::move(call.message),
          std::move(call.body),
          call.named_reply,
          call.timeout,
          0,
          false,
          std::move(call.trace),
          std::move(call.to),
          {},
          std::move(call.caller)};
}

CallRequest request_of(event::CastChild&& cast, NodeId self) {
  return {self,
          0,
          std::move(cast.id),
          std::move(cast.message),
          std::move(cast.body),
          false,
          kCastPatience,
          0,
          false,
          std::move(cast.trace),
          std::move(cast.to),
          {},
          std::move(cast.caller)};
}

CallRequest request_of(PostedMessage&& m, const std::string& id, NodeId self, Time now) {
  if (const auto* key = m.number ? m.number->key.get() : nullptr) {
    m.body = encode(KeyedEnvelope{m.message, m.body, key->name.key, key->name.caller});
    m.message = kKeyedMessage;
  }
  const auto until = m.until != Time{} ? std::max(m.until, now) : now + kCastPatience;
  return {m.reply.origin ? m.reply.origin : self,
          m.reply.token,
          id,
          std::move(m.message),
          std::move(m.body),
          m.named_reply,
          until - now,
          1,
          false,
          std::move(m.trace),
          {},
          std::move(m.number),
          std::move(m.caller)};
}

PostedMessage posted(CallRequest&& request, Time until) {
  if (request.message == kKeyedMessage && request.token != 0) {
    const auto wrapped = std::move(request.body);
    const auto envelope = decode<KeyedEnvelope>(wrapped).value();  // CallRouter has checked it
    request.number = number_with_key(*request.number, envelope);
    request.message = envelope.message;
    request.body = envelope.body;
  }
  PostedMessage m{std::move(request.message), std::move(request.body), request.named_reply};
  m.trace = std::move(request.trace);
  m.number = std::move(request.number);
  m.caller = std::move(request.caller);
  if (request.token == 0) return m;
  m.reply = {request.origin, request.token};
  m.until = until;
  return m;
}

CallReply reply_of(Token token, Result<Bytes>&& answer) {
  CallReply reply;
  reply.token = token;
  if (answer) {
    reply.body = std::move(*answer);
  } else {
    const auto& error = answer.error();
    reply.code = error.code;
    reply.body = error_text(error);
    reply.answered = error.answered;
  }
  return reply;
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
