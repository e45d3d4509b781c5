// Spans as the body of an OTLP request, in its JSON encoding. Pure.
#pragma once

#include <chrono>
#include <span>
#include <string>

#include "core/api/span.hpp"

namespace processhub::otlp {

struct Resource {
  std::string hub{};
  std::string node{};
};

/// `wall_lead`: added to a time of the hub's clock, it gives the time since 1970.
std::string export_request(const Resource& resource, std::span<const Span> spans,
                           std::chrono::nanoseconds wall_lead);

}  // namespace processhub::otlp
