// Spans as the body of an OTLP request, in its JSON encoding. Pure.
#pragma once

#include <chrono>
#include <span>
#include <string>

#include "core/api/span.hpp"
#include "transport/otlp/settings.hpp"

namespace processhub::otlp {

/// `wall_lead`: added to a time of the hub's clock, it gives the time since 1970.
std::string export_request(const KeyValues& resource, std::span<const Span> spans,
                           std::chrono::nanoseconds wall_lead);

}  // namespace processhub::otlp
