// The control path keeps a message as a CallRequest, and its end as a Result<Bytes>. These functions convert
// them from and to what threads and workers use. The data path needs none of them.
#pragma once

#include <string>

#include "core/protocol/event.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

/// What a worker did not get to. It has its place in the order.
CallRequest request_of(PostedMessage&& m, const std::string& id, NodeId self, Time now);
PostedMessage posted(CallRequest&& request, Time until);

CallReply reply_of(Token token, Result<Bytes>&& answer);
Result<Bytes> answer_of(CallReply&& reply);
/// There is no room for it: an error goes in its place, shortened, and if it was none yet, why.
void give_up_answer(CallReply& reply, std::uint64_t max_message_size, const char* why_else);

}  // namespace processhub::protocol
