#include "core/runtime/calls/traced_call.hpp"

#include <optional>
#include <utility>

#include "core/api/sending.hpp"
#include "core/base/clock.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::runtime {

namespace {

class TracedCall final : public processhub::detail::CallSink {
 public:
  TracedCall(std::shared_ptr<SpanSink> spans, Span span, CallAnswer caller)
      : spans_(std::move(spans)), span_(std::move(span)), caller_(std::move(caller)) {}

  bool finish(Result<Bytes>& answer, bool may_run_callbacks) override {
    if (const auto spans = std::exchange(spans_, nullptr)) {
      span_.end_with(answer, boot_now());
      spans->record(std::move(span_));
    }
    return caller_->finish(answer, may_run_callbacks);
  }

 private:
  std::shared_ptr<SpanSink> spans_;  ///< null: it is recorded
  Span span_;
  const CallAnswer caller_;
};

std::optional<Span> begin_span(const SpanSink& spans, TracePtr& trace, std::string_view id,
                               std::string_view message, const char* verb) {
  const bool is_send = message == kSendMessage;
  if (has_system_prefix(message) && !is_send) return std::nullopt;
  if (!trace && !processhub::detail::inside_worker())
    if (const auto root = spans.start_trace(); is_sampled(root)) trace = std::make_shared<const Trace>(root);
  if (!trace || !is_sampled(*trace)) return std::nullopt;
  const auto now = boot_now();
  return Span{*trace,
              present_trace().span,
              is_send ? Span::Kind::producer : Span::Kind::client,
              is_send ? "send" : verb + shortened(message),
              now,
              now,
              shortened(id)};
}

}  // namespace

CallAnswer trace_call(const std::shared_ptr<SpanSink>& spans, TracePtr& trace, std::string_view id,
                      std::string_view message, CallAnswer answer) {
  auto span = begin_span(*spans, trace, id, message, "call ");
  if (!span) return answer;
  return std::make_shared<TracedCall>(spans, std::move(*span), std::move(answer));
}

void trace_cast(SpanSink& spans, TracePtr& trace, std::string_view id, std::string_view message) {
  auto span = begin_span(spans, trace, id, message, "cast ");
  if (!span) return;
  span->kind = Span::Kind::producer;
  spans.record(std::move(*span));
}

}  // namespace processhub::runtime
