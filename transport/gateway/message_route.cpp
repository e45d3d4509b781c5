#include "transport/gateway/message_route.hpp"

#include <optional>

#include "core/api/entity_declarations.hpp"
#include "core/api/idempotency.hpp"
#include "core/api/publishing.hpp"
#include "core/api/sending.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/values.hpp"
#include "transport/gateway/responder.hpp"

namespace processhub::gateway {

namespace {

Result<SendOptions> options_of(const MessageRoute& route, const Exchange& exchange) {
  SendOptions options;
  for (const auto& [name, value] : exchange.connection.parameters()) {
    const bool is_delay = name == "after" && route.verb == "send";
    if (!is_delay && (name != "timeout" || route.verb == "cast"))
      return {ErrorCode::invalid,
              "unknown parameter '" + shortened(name) + "': call takes timeout, and send also after"};
    const auto time = is_delay ? config::parse_duration(exchange.connection.parameter("after"))
                               : parse_timeout(exchange.connection.parameter("timeout"));
    if (!time) return {ErrorCode::invalid, (is_delay ? "after: " : "") + time.error().message};
    (is_delay ? options.after : options.timeout) = *time;
  }
  return options;
}

Result<ConfirmOptions> confirm_options_of(const Exchange& exchange) {
  ConfirmOptions options;
  for (const auto& [name, value] : exchange.connection.parameters()) {
    if (name == "reliable") {
      const auto reliable = config::parse_flag(exchange.connection.parameter("reliable"));
      if (!reliable.ok()) return {ErrorCode::invalid, "reliable: " + reliable.error().message};
      options.reliable = *reliable;
    } else if (name == "timeout") {
      const auto timeout = parse_timeout(exchange.connection.parameter("timeout"));
      if (!timeout) return timeout.error();
      options.timeout = *timeout;
    } else {
      return {ErrorCode::invalid,
              "unknown parameter '" + shortened(name) + "': publish takes reliable and timeout"};
    }
  }
  return options;
}

/// Of the durable receivers whose class this node knows.
std::vector<const HandlerEntry*> handlers_of_receivers(const Hub::Impl& hub,
                                                       const Subscriptions& subscriptions,
                                                       const MessageRoute& route) {
  std::vector<const HandlerEntry*> handlers;
  for (const auto* rule : subscriptions.matching(route.id, route.message))
    if (const auto* type = hub.worker_class_of(rule->receiver_of(route.id)))
      if (const auto* handler = type->find(route.message)) handlers.push_back(handler);
  return handlers;
}

Result<void> check_exists(const Hub::Impl& hub, std::string_view id) {
  if (!entity_type_in(id).empty() || hub.lookup(id) || !hub.status().joined) return {};
  return {ErrorCode::no_such_child, "there is no child '" + shortened(id) + "'"};
}

/// The worker cannot report that a cast or a sent message does not fit, so the gateway checks it first.
Result<void> check_fit(const Hub::Impl& hub, const MessageRoute& route, const Bytes& body) {
  const auto* type = hub.worker_class_of(route.id);
  if (type == nullptr) return route.verb == "cast" ? check_exists(hub, route.id) : Result<void>();
  if (const auto* handler = type->find(route.message))
    return handler->check != nullptr ? handler->check(body) : Result<void>();
  if (type->raw != nullptr) return {};
  return {ErrorCode::no_such_message,
          "the type '" + type->type + "' has no handler for '" + shortened(route.message) +
              "'; it has: " + listed(type->handlers, std::mem_fn(&HandlerEntry::name))};
}

/// The IETF draft has a string of RFC 8941, in quotes. Most clients send the bare key. The node checks its
/// length.
std::optional<std::string> idempotency_key_of(const Exchange& exchange) {
  auto text = exchange.connection.header("Idempotency-Key");
  if (text.data() == nullptr) return std::nullopt;
  text = text.substr(0, text.find_last_not_of(" \t") + 1);
  if (!text.starts_with('"')) return std::string(text);
  std::string key;
  std::size_t at = 1;
  for (; at < text.size() && text[at] != '"'; ++at) {
    if (const auto pair = text.substr(at, 2); pair == R"(\")" || pair == R"(\\)") ++at;
    key += text[at];
  }
  return at + 1 == text.size() ? key : std::string(text);
}

}  // namespace

Result<MessageRoute> MessageRoute::parse(const http::RequestTarget& target) {
  const auto path = target.path();
  constexpr std::string_view kVersion = "/v1/";
  constexpr std::array<std::string_view, 4> kVerbs{"call", "cast", "send", "publish"};
  const auto verb_ends =
      path.starts_with(kVersion) ? path.find('/', kVersion.size()) : std::string_view::npos;
  const auto verb =
      verb_ends != std::string_view::npos ? path.substr(kVersion.size(), verb_ends - kVersion.size()) : "";
  if (std::ranges::count(kVerbs, verb) == 0)
    return {ErrorCode::no_such_child,
            "unknown path; the routes are /v1/call, /v1/cast and /v1/send with /ID/MESSAGE, "
            "/v1/publish/TOPIC/MESSAGE, "
            "/v1/views/TYPE, /v1/topics/PATTERN and /v1/openapi.json"};
  const auto rest = path.substr(verb_ends + 1);
  const auto message = target.last_segment();
  if (message.empty() || rest.size() <= message.size() + 1)
    return {ErrorCode::invalid,
            verb == "publish" ? "the path must end in /TOPIC/MESSAGE" : "the path must end in /ID/MESSAGE"};
  const MessageRoute route{verb, rest.substr(0, rest.size() - message.size() - 1), message};
  if (const auto good = verb == "publish" ? check_topic(route.id) : Result<void>(); !good)
    return good.error();
  if (has_system_prefix(route.message))
    return {ErrorCode::invalid, "messages that begin with ph. are reserved"};
  return route;
}

void deliver(Hub::Impl& hub, JsonMapping& json, Redactor& redactor, const MessageRoute& route,
             const ExchangePtr& exchange) {
  const auto responder = std::make_shared<Responder>(hub, redactor, route.verb, route.id, exchange);
  const auto options = options_of(route, *exchange);
  if (!options) return responder->finish(options.error());
  const auto* type = hub.worker_class_of(route.id);
  const auto* handler = type != nullptr ? type->find(route.message) : nullptr;
  if (type == nullptr) {
    const auto by_name = json.handler_by_name(route.message, exchange->body);
    if (!by_name) {
      const auto exists = route.verb == "send" ? Result<void>() : check_exists(hub, route.id);
      return responder->finish(exists ? by_name.error() : exists.error());
    }
    handler = *by_name;
  }
  auto body = json.read_message(exchange->body, handler);
  if (!body) return responder->finish(body.error());
  const TraceScope scope(responder->trace());
  const auto key = idempotency_key_of(*exchange);
  const auto caller = exchange->who ? exchange->who->caller() : nullptr;
  const auto call = [&](runtime::OutgoingMessage message) {
    message.caller = caller;
    if (key) message.key = make_key(*key, exchange->who ? exchange->who->key_scope() : "");
    hub.listener().call(std::move(message), responder);
  };
  if (route.verb == "call") {
    responder->expect_answer(
        [&json, handler](const Bytes& answer) { return json.of_answer(answer, handler); });
    return call({route.id, route.message, std::move(*body), options->timeout, true});
  }
  if (const auto fits = check_fit(hub, route, *body); !fits) return responder->finish(fits);
  if (route.verb == "cast") {
    if (key) return responder->finish(key_unsupported("only a call, send or publication takes one"));
    return responder->finish(hub.cast_raw(route.id, route.message, std::move(*body), caller));
  }
  const auto envelope = envelope_of(route.message, std::move(*body), *options);
  if (const auto good = check_send(route.id, envelope); !good) return responder->finish(good);
  call({route.id, kSendMessage, encode(envelope), options->timeout});
}

void publish(Hub::Impl& hub, JsonMapping& json, Redactor& redactor, const Subscriptions& subscriptions,
             const MessageRoute& route, const ExchangePtr& exchange) {
  const auto responder = std::make_shared<Responder>(hub, redactor, route.verb, route.id, exchange);
  const auto options = confirm_options_of(*exchange);
  if (!options) return responder->finish(options.error());
  const auto receivers = handlers_of_receivers(hub, subscriptions, route);
  const auto handler = receivers.empty() ? json.handler_by_name(route.message, exchange->body)
                                         : Result<const HandlerEntry*>(receivers.front());
  auto body = handler ? json.read_message(exchange->body, *handler) : handler.error();
  if (!body) return responder->finish(body.error());
  for (const auto* receiver : receivers)  // or the confirmed message would become a dead letter
    if (const auto fits = receiver->check != nullptr ? receiver->check(*body) : Result<void>(); !fits)
      return responder->finish(fits);
  auto request = publish_request(route.id, route.message, std::move(*body), options->reliable, {});
  if (!request) return responder->finish(request.error());
  runtime::OutgoingMessage call{kPublishId, kPublishMessage, std::move(*request), options->timeout};
  if (exchange->who) call.caller = exchange->who->caller();
  if (const auto key = idempotency_key_of(*exchange))
    call.key = make_key(*key, exchange->who ? exchange->who->key_scope() : "");
  const TraceScope scope(responder->trace());
  hub.listener().call(std::move(call), responder);
}

}  // namespace processhub::gateway
