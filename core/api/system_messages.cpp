#include "core/api/system_messages.hpp"

#include <algorithm>

#include "core/api/stray_values.hpp"
#include "processhub/message.hpp"

namespace processhub {

namespace {
/// The first field of a SendEnvelope, so that its body is not copied.
struct SentName {
  std::string message{};
  PROCESSHUB_FIELDS(message)
};
/// The same for PublishArgs.
struct PublishedName {
  std::string topic{};
  std::string message{};
  PROCESSHUB_FIELDS(topic, message)
};
}  // namespace

static_assert(std::ranges::all_of(kSystemMessages,
                                  [](const auto& one) { return &traits_of(one.kind) == &one; }));

Error reserved_message(std::string_view name) {
  return {ErrorCode::refused, "the message '" + std::string(name) + "' is reserved for the library"};
}

std::optional<Error> authorize(const Principal& who, MessageVerb verb, std::string_view to,
                               std::string_view message, std::string_view body) {
  const std::span ids(&to, verb <= MessageVerb::send ? 1 : 0);
  if (const auto& system = traits_of(kind_of_message(message)); system.kind != MessageKind::user) {
    if (!system.right || verb != MessageVerb::call) return reserved_message(message);
    if (const auto fits = check_library_body(message, body); !fits) return fits.error();
    // A query is restricted to the ids that its caller reaches.
    if (system.kind == MessageKind::find) return refusal(who, *system.right, system.action);
    if (system.kind == MessageKind::publish) {
      const auto published = decode<PublishedName>(body);
      if (!published) return Error{ErrorCode::invalid, "publish: the request is malformed"};
      return authorize(who, MessageVerb::publish, published->topic, published->message);
    }
    if (system.kind != MessageKind::send) return refusal(who, *system.right, system.action, ids);
    const auto sent = decode<SentName>(body);
    if (!sent) return Error{ErrorCode::invalid, "send: the request is malformed"};
    return authorize(who, MessageVerb::send, to, sent->message);
  }
  if (!ids.empty() && allows_call(who.rights, to, message)) return std::nullopt;
  if (!ids.empty() && (message == kCancelWorkflow || message == kRetryWorkflow) &&
      who.rights.has(Right::operate))
    return refusal(who, Right::operate, message, ids);
  constexpr std::array kVerbs{"call", "cast", "send", "broadcast", "publish"};
  const auto* action = kVerbs.at(static_cast<std::size_t>(verb));
  const auto no =
      verb == MessageVerb::publish ? publish_refusal(who, to) : refusal(who, Right::call, action, ids);
  return no ? no : message_refusal(who, message);
}

}  // namespace processhub
