#include "core/node/message_path.hpp"

#include "core/api/sending.hpp"
#include "core/api/topic_position.hpp"
#include "core/api/views.hpp"
#include "core/base/mutation.hpp"

namespace processhub::runtime {

namespace {
/// A send, a query and a replay are for no worker, and only the core opens the envelope of a key.
bool is_for_core(std::string_view message) {
  return message.starts_with("ph.") && (message == kSendMessage || message == kKeyedMessage ||
                                        message == kFindMessage || message == kReplayMessage);
}
}  // namespace

MessagePath choose_path(const OutgoingMessage& message, PathFacts facts) {
  if (message.needs_core()) return MessagePath::command;
  const bool keeps_order = facts.is_quiet || (facts.is_call && mutated(Mutation::direct_call_overtakes));
  const bool may_deliver = !facts.has_low_priority || facts.may_block;
  if (facts.is_local && keeps_order && may_deliver && !(facts.is_call && is_for_core(message.message)))
    return MessagePath::direct;
  const bool fits_batch = !facts.is_traced && !message.caller && !facts.has_low_priority &&
                          protocol::MessageBatch::takes(message.view());
  return fits_batch ? MessagePath::batch : MessagePath::command;
}

}  // namespace processhub::runtime
