// Sends a hub's spans to an OpenTelemetry collector, in batches, from a thread of its own. A batch that fails
// is dropped and counted, and so is a span that finds the queue full.
#pragma once

#include <memory>

#include "core/api/span.hpp"
#include "processhub/config.hpp"

namespace processhub::otlp {

Result<std::shared_ptr<SpanSink>> make_exporter(const HubConfig& config);
/// Whether this program can export spans.
Result<void> check_exporter();

}  // namespace processhub::otlp
