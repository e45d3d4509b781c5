// Responder: turns the outcome of a request into its response, and ends the gateway's span. It is created on
// the server's thread, and finished on whichever thread has the outcome.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "core/runtime/hub_impl.hpp"
#include "transport/gateway/exchange.hpp"
#include "transport/gateway/redactor.hpp"

namespace processhub::gateway {

/// The parameter `timeout`.
Result<std::chrono::milliseconds> parse_timeout(std::string_view text);

class Responder final : public processhub::detail::CallSink {
 public:
  /// `verb` and `id` name the span.
  Responder(const Hub::Impl& hub, Redactor& redactor, std::string_view verb, std::string_view id,
            ExchangePtr exchange);

  const Trace& trace() const { return trace_; }
  /// Success is 200 with the answer, instead of 202.
  void expect_answer(std::function<Result<Json>(const Bytes&)> to_json) { to_json_ = std::move(to_json); }

  bool finish(Result<Bytes>& answer, bool may_run_callbacks) override;
  void finish(const Result<void>& outcome);

 private:
  Response response_to(const Result<Bytes>& answer) const;

  Redactor& redactor_;  ///< the hub ends all calls before it destroys its gateway
  const ExchangePtr exchange_;
  std::function<Result<Json>(const Bytes&)> to_json_{};
  Trace trace_{};
  std::shared_ptr<SpanSink> spans_{};
  std::optional<Span> span_{};
};

}  // namespace processhub::gateway
