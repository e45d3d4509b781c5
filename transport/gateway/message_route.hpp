// The routes /v1/call, /v1/cast, /v1/send and /v1/publish: a JSON request becomes a message, and its outcome
// a response.
#pragma once

#include <string_view>

#include "core/api/subscriptions.hpp"
#include "core/runtime/hub_impl.hpp"
#include "transport/gateway/exchange.hpp"
#include "transport/gateway/json_mapping.hpp"
#include "transport/gateway/redactor.hpp"

namespace processhub::gateway {

struct MessageRoute {
  std::string_view verb{};  ///< call, cast, send or publish
  std::string_view id{};    ///< or the topic; may contain slashes
  std::string_view message{};

  /// Errors: no_such_child for a path that is not of this kind, else invalid.
  static Result<MessageRoute> parse(const http::RequestTarget& target);
};

/// On the server's thread. The exchange gets its response from whichever thread has the outcome.
void deliver(Hub::Impl& hub, JsonMapping& json, Redactor& redactor, const MessageRoute& route,
             const ExchangePtr& exchange);
/// The same for the verb publish.
void publish(Hub::Impl& hub, JsonMapping& json, Redactor& redactor, const Subscriptions& subscriptions,
             const MessageRoute& route, const ExchangePtr& exchange);

}  // namespace processhub::gateway
