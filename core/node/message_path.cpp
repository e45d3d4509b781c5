#include "core/node/message_path.hpp"

#include "core/base/mutation.hpp"

namespace processhub::runtime {

bool OutgoingMessage::has_usable_key() const {
  const auto kind = kind_of_message(message);
  return kind == MessageKind::user && is_well_formed(key.get(), kind) && check_idempotency_key(key->key);
}

MessagePath choose_path(const OutgoingMessage& message, PathFacts facts) {
  if (message.needs_core()) return MessagePath::command;
  const bool keeps_order = facts.is_quiet || (facts.is_call && mutated(Mutation::direct_call_overtakes));
  const bool may_deliver = !facts.has_low_priority || facts.may_block;
  if (facts.is_local && keeps_order && may_deliver &&
      !(facts.is_call && traits_of(kind_of_message(message.message)).is_for_core))
    return MessagePath::direct;
  const bool fits_batch = !facts.is_traced && !message.caller && !message.key && !facts.has_low_priority &&
                          protocol::MessageBatch::takes(message.view());
  return fits_batch ? MessagePath::batch : MessagePath::command;
}

}  // namespace processhub::runtime
