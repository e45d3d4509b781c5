// The caller's span of a call, cast or send. Any thread.
#pragma once

#include <memory>
#include <string_view>

#include "core/api/call_answer.hpp"
#include "core/api/span.hpp"

namespace processhub::runtime {

// `trace` is that of the message. A message without one may get one, unless a worker sends it: then its
// request has already lost the draw.

/// Returns what the answer has to go to.
CallAnswer trace_call(const std::shared_ptr<SpanSink>& spans, TracePtr& trace, std::string_view id,
                      std::string_view message, CallAnswer answer);
void trace_cast(SpanSink& spans, TracePtr& trace, std::string_view id, std::string_view message);

}  // namespace processhub::runtime
