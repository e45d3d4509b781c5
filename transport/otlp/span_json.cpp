#include "transport/otlp/span_json.hpp"

#include "core/api/msgpack_json.hpp"
#include "core/base/hex.hpp"

namespace processhub::otlp {

namespace {

std::string hex_of(std::span<const std::uint8_t> bytes) {
  std::string text;
  append_hex(text, bytes);
  return text;
}

Json attribute(const char* key, const std::string& value) {
  return {{"key", key}, {"value", {{"stringValue", value}}}};
}

Json span_json(const Span& span, std::chrono::nanoseconds wall_lead) {
  constexpr int kStatusError = 2;
  const auto time = [&](Time at) { return std::to_string((at + wall_lead).count()); };
  auto attributes = Json::array();
  if (!span.child.empty()) attributes.push_back(attribute("processhub.child", span.child));
  if (!span.error.empty()) attributes.push_back(attribute("error.type", span.error));
  for (const auto& [key, value] : span.attributes) attributes.push_back(attribute(key, value));
  if (span.http_status != 0)
    attributes.push_back(
        {{"key", "http.response.status_code"}, {"value", {{"intValue", std::to_string(span.http_status)}}}});
  Json out{{"traceId", hex_of(span.trace.id)},
           {"spanId", hex_of(span.trace.span)},
           {"name", span.name},
           {"kind", static_cast<int>(span.kind)},
           {"startTimeUnixNano", time(span.begin)},
           {"endTimeUnixNano", time(span.end)},
           {"attributes", std::move(attributes)}};
  if (auto state = span.trace.state(); !state.empty()) out["traceState"] = std::move(state);
  constexpr SpanId kNoParent{};
  if (span.parent != kNoParent) out["parentSpanId"] = hex_of(span.parent);
  if (!span.error.empty()) out["status"] = {{"code", kStatusError}, {"message", span.error}};
  return out;
}

}  // namespace

std::string export_request(const KeyValues& resource, std::span<const Span> spans,
                           std::chrono::nanoseconds wall_lead) {
  Json scope{{"scope", {{"name", "processhub"}, {"version", PROCESSHUB_VERSION}}}, {"spans", Json::array()}};
  for (const auto& span : spans) scope["spans"].push_back(span_json(span, wall_lead));
  Json all;
  for (const auto& [key, value] : resource)
    all["resource"]["attributes"].push_back(attribute(key.c_str(), value));
  all["scopeSpans"].push_back(std::move(scope));
  Json request;
  request["resourceSpans"].push_back(std::move(all));
  return json_line(request);
}

}  // namespace processhub::otlp
