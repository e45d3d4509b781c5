#include "transport/gateway/responder.hpp"

#include "core/api/idempotency.hpp"
#include "core/base/clock.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/values.hpp"
#include "transport/gateway/problems.hpp"

namespace processhub::gateway {

namespace {

/// By OpenTelemetry's conventions, a status below 500 is no failure of the server.
void note_status(Span& span, unsigned status) {
  span.http_status = status;
  if (status >= 500 && span.error.empty()) span.error = std::to_string(status);
  if (status < 500 && !span.error.empty())
    span.attributes.emplace_back("processhub.error", std::exchange(span.error, {}));
}

/// Adds what the sender of an HTTP request can do about a key that was refused.
Error with_cure(Error error) {
  if (!is_key_unsupported(error)) return error;
  error.message += error.message.ends_with("is not durable") ? "; make it durable, or drop" : "; drop";
  error.message += " the header Idempotency-Key";
  return error;
}

}  // namespace

Result<std::chrono::milliseconds> parse_timeout(std::string_view text) {
  auto time = config::parse_duration(text);
  if (!time) return {ErrorCode::invalid, "timeout: " + time.error().message};
  if (*time > std::chrono::minutes(5)) return {ErrorCode::invalid, "timeout: the limit is 5m"};
  return time;
}

Responder::Responder(const Hub::Impl& hub, Redactor& redactor, std::string_view verb, std::string_view id,
                     ExchangePtr exchange)
    : redactor_(redactor), exchange_(std::move(exchange)) {
  if (const auto header = exchange_->connection.header("traceparent"); !header.empty())
    if (const auto given = Trace::parse(header)) trace_ = *given;  // W3C: a malformed one is ignored
  if (trace_)
    trace_ =
        trace_.with_state(listed(exchange_->connection.header_values("tracestate"), std::identity(), ""));
  if (!hub.spans()) return;
  const auto parent = trace_.span;
  trace_ = trace_ ? trace_.next() : hub.spans()->start_trace();
  if (!is_sampled(trace_)) return;
  spans_ = hub.spans();
  const std::string method(exchange_->method);
  span_ = Span{trace_, parent, Span::Kind::server, method + " /v1/" + std::string(verb), boot_now()};
  span_->child = shortened(id);
  span_->attributes = {{"http.request.method", method},
                       {"url.path", shortened(exchange_->path)},
                       {"url.scheme", hub.node().config().gateway_certificate.empty() ? "http" : "https"}};
}

bool Responder::finish(Result<Bytes>& answer, bool /*may_run_callbacks*/) {
  auto response = response_to(answer);
  if (span_) {
    span_->end_with(answer, boot_now());
    note_status(*span_, response.status);
    spans_->record(std::move(*span_));
  }
  exchange_->respond(std::move(response));
  return true;
}

void Responder::finish(const Result<void>& outcome) {
  auto answer = outcome ? Result<Bytes>(Bytes()) : outcome.error();
  finish(answer, false);
}

Response Responder::response_to(const Result<Bytes>& answer) const {
  if (!answer) return problem(redactor_.shown_to(exchange_->who, with_cure(answer.error())));
  if (!to_json_) return {202};
  const auto value = to_json_(*answer);
  if (!value) return problem({ErrorCode::no_reply, value.error().message});
  return {200, kJsonType, json_line(*value) + '\n'};
}

}  // namespace processhub::gateway
