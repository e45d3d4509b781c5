// The routes /v1/call, /v1/cast and /v1/send: a JSON request becomes a message, and its outcome a response.
#pragma once

#include <string_view>

#include "core/runtime/hub_impl.hpp"
#include "transport/gateway/concerns.hpp"
#include "transport/gateway/exchange.hpp"
#include "transport/gateway/json_mapping.hpp"
#include "transport/gateway/redactor.hpp"

namespace processhub::gateway {

struct MessageRoute {
  std::string_view verb{};  ///< call, cast or send
  std::string_view id{};    ///< may contain slashes
  std::string_view message{};

  /// Errors: no_such_child for a path that is not of this kind, else invalid.
  static Result<MessageRoute> parse(const http::RequestTarget& target);
};

/// On the server's thread. The exchange gets its response from whichever thread has the outcome.
void deliver(Hub::Impl& hub, JsonMapping& json, Redactor& redactor, Concerns& concerns,
             const MessageRoute& route, const ExchangePtr& exchange);

}  // namespace processhub::gateway
