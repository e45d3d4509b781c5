// The shapes of a call, one for each boundary that it crosses, and what turns one into the next:
//
//   user's thread to loop   event::CallChild, event::CastChild
//   between nodes           CallRequest; a message that waits is kept like this, too
//   loop to worker          PostedMessage
//   worker to loop          event::WorkerAnswer
//   between nodes           CallReply
//   loop to caller          effect::CompleteCall
//
// Within the loop an end is a Result<Bytes>, whether a worker answered or nobody did.
#pragma once

#include <chrono>
#include <string>

#include "core/protocol/event.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

/// How long a cast waits for a child that nobody starts.
inline constexpr Duration kCastPatience = std::chrono::seconds(5);

CallRequest request_of(event::CallChild&& call, NodeId self);
CallRequest request_of(event::CastChild&& cast, NodeId self);
/// What a worker did not get to. It has its place in the order.
CallRequest request_of(PostedMessage&& m, const std::string& id, NodeId self, Time now);
PostedMessage posted(CallRequest&& request, Time until);

CallReply reply_of(Token token, Result<Bytes>&& answer);
Result<Bytes> answer_of(CallReply&& reply);
/// There is no room for it: an error goes in its place, shortened, and if it was none yet, why.
void give_up_answer(CallReply& reply, std::uint64_t max_message_size, const char* why_else);

}  // namespace processhub::protocol
