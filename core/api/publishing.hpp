// The request with which a client publishes, and with which any program confirms a publication. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "core/api/system_messages.hpp"
#include "processhub/topic.hpp"
#include "processhub/trace.hpp"

namespace processhub {

/// The arguments of the verb `publish`, and the body of the call kPublishMessage.
struct PublishArgs {
  std::string topic{};
  std::string message{};
  Bytes body{};
  bool reliable = false;
  Bytes labelled{};  ///< the body that durable subscriptions store; empty: they store `body`
  PROCESSHUB_FIELDS(topic, message, body, reliable, labelled)
};

/// How the id of the call kPublishMessage begins, for errors and tools. No child has an id with a space.
inline constexpr std::string_view kPublishId = "a publication";

/// PublishArgs, encoded. An error: the message cannot be published.
Result<Bytes> publish_request(std::string_view topic, std::string_view message, Bytes body, bool reliable,
                              detail::LabelledBody labelled);
inline CallOptions call_options_of(const ConfirmOptions& options) {
  return {.timeout = options.timeout, .idempotency_key = options.idempotency_key};
}

}  // namespace processhub
