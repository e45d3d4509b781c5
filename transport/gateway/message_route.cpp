#include "transport/gateway/message_route.hpp"

#include <optional>

#include "core/api/entity_declarations.hpp"
#include "core/api/schemas.hpp"
#include "core/api/sending.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/values.hpp"
#include "transport/gateway/problems.hpp"

namespace processhub::gateway {

namespace {

constexpr std::chrono::minutes kLongestTimeout{5};

Result<SendOptions> options_of(const MessageRoute& route, const Exchange& exchange) {
  SendOptions options;
  for (const auto name : exchange.parameter_names()) {
    const bool is_delay = name == "after" && route.verb == "send";
    if (!is_delay && (name != "timeout" || route.verb == "cast"))
      return {ErrorCode::invalid,
              "unknown parameter '" + shortened(name) + "': call takes timeout, and send also after"};
    const auto time = config::parse_duration(exchange.parameter(is_delay ? "after" : "timeout"));
    if (!time) return {ErrorCode::invalid, std::string(name) + ": " + time.error().message};
    (is_delay ? options.after : options.timeout) = *time;
  }
  if (options.timeout > kLongestTimeout) return {ErrorCode::invalid, "timeout: the limit is 5m"};
  return options;
}

Result<Bytes> body_of(const Exchange& exchange) {
  const bool is_empty = exchange.body.find_first_not_of(" \t\r\n") == std::string::npos;
  auto body = config::parse_json_to_msgpack(is_empty ? "{}" : std::string_view(exchange.body));
  if (!body) return {ErrorCode::invalid, "the body: " + body.error().message};
  return body;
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

/// Turns the outcome into the response, and ends the gateway's span.
class Responder final : public processhub::detail::CallSink {
 public:
  Responder(const Hub::Impl& hub, const MessageRoute& route, ExchangePtr exchange)
      : exchange_(std::move(exchange)), is_call_(route.verb == "call") {
    if (const auto header = exchange_->header("traceparent"); !header.empty())
      if (const auto given = Trace::parse(header)) trace_ = *given;  // W3C: a malformed one is ignored
    if (!hub.spans()) return;
    const auto parent = trace_.span;
    trace_ = trace_ ? trace_.next() : hub.spans()->start_trace();
    if (!is_sampled(trace_)) return;
    spans_ = hub.spans();
    span_ = Span{trace_,
                 parent,
                 Span::Kind::server,
                 "POST /v1/" + std::string(route.verb),
                 boot_now(),
                 {},
                 shortened(route.id),
                 {},
                 {{"http.request.method", "POST"}, {"url.path", shortened(exchange_->path)}}};
  }

  const Trace& trace() const { return trace_; }
  void expect(processhub::detail::ShapeOf answer) { answer_shape_ = answer; }

  bool finish(Result<Bytes>& answer, bool /*may_run_callbacks*/) override {
    if (span_) {
      span_->end_with(answer, boot_now());
      spans_->record(std::move(*span_));
    }
    exchange_->respond(response_to(answer));
    return true;
  }
  void finish(const Result<void>& outcome) {
    auto answer = outcome ? Result<Bytes>(Bytes()) : outcome.error();
    finish(answer, false);
  }

 private:
  Response response_to(const Result<Bytes>& answer) const {
    if (!answer) return problem(answer.error());
    if (!is_call_) return {202};
    auto value = json_to_show(*answer);
    if (!value) return problem({ErrorCode::no_reply, value.error().message});
    if (answer_shape_ != nullptr) add_names(*value, answer_shape_);
    return {200, kJsonType, json_line(*value) + '\n'};
  }

  const ExchangePtr exchange_;
  const bool is_call_;
  processhub::detail::ShapeOf answer_shape_ = nullptr;
  Trace trace_{};
  std::shared_ptr<SpanSink> spans_{};
  std::optional<Span> span_{};
};

}  // namespace

Result<MessageRoute> MessageRoute::parse(const http::RequestTarget& target) {
  const auto path = target.path();
  constexpr std::string_view kVersion = "/v1/";
  constexpr std::size_t kVerbSize = 4;
  if (!path.starts_with("/v1/call/") && !path.starts_with("/v1/cast/") && !path.starts_with("/v1/send/"))
    return {ErrorCode::no_such_child,
            "there are /v1/call, /v1/cast and /v1/send with /ID/MESSAGE, /v1/topics/PATTERN and "
            "/v1/openapi.json"};
  const auto rest = path.substr(kVersion.size() + kVerbSize + 1);
  const auto message = target.last_segment();
  if (message.empty() || rest.size() <= message.size() + 1)
    return {ErrorCode::invalid, "the path must end in /ID/MESSAGE"};
  const MessageRoute route{path.substr(kVersion.size(), kVerbSize),
                           rest.substr(0, rest.size() - message.size() - 1), message};
  if (route.message.starts_with("ph."))
    return {ErrorCode::invalid, "messages that begin with ph. are reserved"};
  return route;
}

void deliver(Hub::Impl& hub, const MessageRoute& route, const ExchangePtr& exchange) {
  const auto responder = std::make_shared<Responder>(hub, route, exchange);
  const auto options = options_of(route, *exchange);
  if (!options) return responder->finish(options.error());
  auto body = body_of(*exchange);
  if (!body) return responder->finish(body.error());
  const TraceScope scope(responder->trace());
  if (route.verb == "call") {
    const auto* type = hub.worker_class_of(route.id);
    if (const auto* handler = type != nullptr ? type->find(route.message) : nullptr)
      responder->expect(handler->answer_shape);
    return hub.listener().call({route.id, route.message, std::move(*body), options->timeout, true},
                               responder);
  }
  if (const auto fits = check_fit(hub, route, *body); !fits) return responder->finish(fits);
  if (route.verb == "cast") return responder->finish(hub.cast_raw(route.id, route.message, std::move(*body)));
  const auto envelope = envelope_of(route.message, std::move(*body), *options);
  if (const auto good = check_send(route.id, envelope); !good) return responder->finish(good);
  hub.listener().call({route.id, kSendMessage, encode(envelope), options->timeout}, responder);
}

}  // namespace processhub::gateway
