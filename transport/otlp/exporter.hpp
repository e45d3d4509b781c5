// Sends a hub's spans to an OpenTelemetry collector, in batches, from a thread of its own. A batch is retried
// as OTLP/HTTP specifies. Spans that are refused, time out or find the queue full are dropped and counted.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/api/span.hpp"
#include "processhub/config.hpp"

namespace processhub::otlp {

/// Sets or clears `otlp_endpoint` as the OTEL_* variables say, and returns warnings about invalid variables.
/// These never stop a node, because a platform may set them for all its programs.
std::vector<std::string> apply_environment(HubConfig& config);
Result<std::shared_ptr<SpanSink>> make_exporter(const HubConfig& config);
/// Whether this program can export spans.
Result<void> check_exporter();

}  // namespace processhub::otlp
