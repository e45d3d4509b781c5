// Sent messages: their envelope, origin and answer, and the checks of send(). Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/api/system_messages.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"
#include "processhub/send.hpp"
#include "processhub/trace.hpp"

namespace processhub {

/// The body of a doorbell after an operator has dropped or retried messages. Otherwise it is empty.
inline constexpr std::string_view kInboxEdited = "\xc3";

struct SendEnvelope {
  std::string message{};
  Bytes body{};
  std::uint64_t after_us = 0;  ///< in a reminder: the due time by the store's clock, or 0
  std::string tag{};           ///< only in a reminder
  PROCESSHUB_FIELDS(message, body, after_us, tag)
};

inline constexpr const char* kInterruptedByStop = "a stop of the entity has interrupted the handler";
inline constexpr const char* kSendNeedsStore = "send needs a store, and this node has none (option store)";

SendEnvelope envelope_of(std::string_view message, Bytes body, const SendOptions& options);
/// Those of the call that carries the envelope.
inline CallOptions call_options_of(const SendOptions& options) {
  return {.timeout = options.timeout, .idempotency_key = options.idempotency_key};
}
Result<void> check_send(std::string_view to, const SendEnvelope& envelope);
/// A sampled trace is stored with a sent message as the end of its tag.
std::string tag_with_trace(std::string tag, const Trace& trace);
/// None if the tag has none.
Trace trace_in_tag(std::string_view tag);
std::string tag_without_trace(std::string_view tag);

/// Who gets the answer to a sent message.
struct ReplyAddress {
  std::string id{};
  std::string label{};
  PROCESSHUB_FIELDS(id, label)
};
/// The msgpack value, encoded again. An error: it could not be read back from a message or a record.
Result<Bytes> embeddable_value(std::string_view msgpack);
/// A SendAnswer. An answer that cannot be sent becomes the error `no_reply`.
Bytes answer_body(const std::string& label, const Result<Bytes>& answer);
/// The store answers a message that an operator drops. The tag is this text before that of the message.
inline constexpr std::string_view kDroppedTag = "ph.dropped-";
/// A workflow sends itself a signal with such a tag to make it a dead letter.
inline constexpr std::string_view kUntakenTag = "ph.untaken-";
/// A SendAnswer with that error. The label is always a str32, because PostgreSQL builds the same bytes.
Bytes dropped_body(std::string_view label);

/// What the store keeps about the sender of a message, from format 3 on.
struct SentOrigin {
  CallerPtr caller{};
  std::string trace_state{};
  std::optional<ReplyAddress> reply_to{};

  static SentOrigin of(CallerPtr caller, const Trace& trace);
  /// A JSON object; empty if there is nothing to say.
  std::string text() const;
  /// What it cannot read counts as missing.
  static SentOrigin parse(std::string_view text);
};

/// `what` names it in the error.
Result<void> check_stored_name(std::string_view what, std::string_view name);
/// As text that every store takes, and of a bounded length.
std::string storable_text(std::string_view text);

}  // namespace processhub
