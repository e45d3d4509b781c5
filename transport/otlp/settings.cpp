#include "transport/otlp/settings.hpp"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <limits>
#include <optional>
#include <sstream>

#include "core/base/hex.hpp"
#include "core/base/text/strings.hpp"
#include "transport/otlp/exporter.hpp"

namespace processhub::otlp {

namespace {

using Warnings = std::vector<std::string>;

std::string trimmed(std::string text) {
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  text.erase(0, text.find_first_not_of(" \t\r\n"));
  return text;
}

struct Variable {
  std::string name{};
  std::string value{};  ///< empty: not set

  /// Omits the value, which can be a secret.
  std::string ignored(const std::string& why) const { return name + " is ignored: " + why; }
};

Variable variable(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  return {name, trimmed(value != nullptr ? value : "")};
}

/// The variable for traces overrides the one for all signals.
Variable exporter_variable(const std::string& suffix) {
  auto specific = variable("OTEL_EXPORTER_OTLP_TRACES_" + suffix);
  return specific.value.empty() ? variable("OTEL_EXPORTER_OTLP_" + suffix) : specific;
}

template <class Number>
Number number_in(const Variable& given, Number fallback, Warnings& warnings, int least,
                 int most = std::numeric_limits<int>::max()) {
  if (given.value.empty()) return fallback;
  Number number{};
  const char* end = given.value.data() + given.value.size();
  const auto read = std::from_chars(given.value.data(), end, number);
  if (read.ec == std::errc() && read.ptr == end && number >= static_cast<Number>(least) &&
      number <= static_cast<Number>(most))
    return number;
  warnings.push_back(
      given.ignored("expected a number from " + std::to_string(least) + " to " + std::to_string(most)));
  return fallback;
}

/// 0 means no limit.
std::chrono::milliseconds timeout_in(const Variable& given, int fallback, Warnings& warnings) {
  const int ms = number_in(given, fallback, warnings, 0);
  return std::chrono::milliseconds(ms == 0 ? std::numeric_limits<int>::max() : ms);
}

/// Fails for control characters, too: a line break would end an HTTP header.
std::optional<std::string> percent_decoded(std::string text) {
  for (auto at = text.find('%'); at != std::string::npos; at = text.find('%', at + 1)) {
    const auto digits = text.substr(at + 1, 2);
    if (digits.empty() || !is_hex(digits)) return std::nullopt;
    text.replace(at, 3, bytes_in_hex(digits));
  }
  if (std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c == 0x7F; })) return std::nullopt;
  return text;
}

bool is_key(const std::string& text) {
  return !text.empty() && std::ranges::all_of(text, [](unsigned char c) {
    return c > ' ' && c < 0x7F && c != ':' && c != ';';
  });
}

KeyValues pairs_in(const Variable& given, Warnings& warnings) {
  KeyValues pairs;
  std::istringstream list(given.value);
  for (std::string item; std::getline(list, item, ',');) {
    if (trimmed(item).empty()) continue;
    const auto equals = item.find('=');
    const auto key = trimmed(item.substr(0, equals));
    const auto value =
        equals == std::string::npos ? std::nullopt : percent_decoded(trimmed(item.substr(equals + 1)));
    if (!value || !is_key(key)) {
      warnings.push_back(
          given.ignored("expected KEY=VALUE,KEY=VALUE, percent-encoded and without control characters"));
      return {};
    }
    pairs[key] = *value;
  }
  return pairs;
}

void expect_one_of(const Variable& given, const std::vector<std::string>& supported, Warnings& warnings) {
  if (!given.value.empty() && std::ranges::count(supported, lower(given.value)) == 0)
    warnings.push_back(given.ignored("ProcessHub supports only " + listed(supported, std::identity())));
}

double sample_of(const HubConfig& config, Warnings& warnings) {
  if (config.trace_sample != HubConfig().trace_sample) return config.trace_sample;
  const auto given = variable("OTEL_TRACES_SAMPLER");
  const auto is = [name = lower(given.value)](const std::string& sampler) {
    return name == sampler || name == "parentbased_" + sampler;
  };
  if (is("always_on")) return 1;
  if (is("always_off")) return 0;
  if (is("traceidratio")) return number_in(variable("OTEL_TRACES_SAMPLER_ARG"), 1.0, warnings, 0, 1);
  expect_one_of(given, {"always_on", "always_off", "traceidratio"}, warnings);
  return config.trace_sample;
}

std::string traces_url(std::string endpoint) {
  constexpr std::string_view kPath = "/v1/traces";
  if (endpoint == variable("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT").value) return endpoint;
  while (endpoint.ends_with('/')) endpoint.pop_back();
  return endpoint.ends_with(kPath) ? endpoint : endpoint.append(kPath);
}

KeyValues resource_of(const HubConfig& config, Warnings& warnings) {
  auto resource = pairs_in(variable("OTEL_RESOURCE_ATTRIBUTES"), warnings);
  if (const auto name = variable("OTEL_SERVICE_NAME"); !name.value.empty())
    resource["service.name"] = name.value;
  resource.emplace("service.name", config.hub_id);
  resource.emplace("service.instance.id", config.name);
  return resource;
}

}  // namespace

Settings read_settings(const HubConfig& config) {
  Settings out;
  auto& warnings = out.warnings;
  out.url = traces_url(config.otlp_endpoint);
  for (const auto& [name, value] : pairs_in(exporter_variable("HEADERS"), warnings))
    out.headers[lower(name)] = value;
  out.resource = resource_of(config, warnings);
  out.certificate = exporter_variable("CERTIFICATE").value;
  out.client_certificate = exporter_variable("CLIENT_CERTIFICATE").value;
  out.client_key = exporter_variable("CLIENT_KEY").value;
  out.sample = sample_of(config, warnings);
  out.request_timeout = timeout_in(exporter_variable("TIMEOUT"), 10'000, warnings);
  out.batch_timeout = timeout_in(variable("OTEL_BSP_EXPORT_TIMEOUT"), 30'000, warnings);
  out.delay = std::chrono::milliseconds(number_in(variable("OTEL_BSP_SCHEDULE_DELAY"), 500, warnings, 0));
  out.queue_size = number_in<std::size_t>(variable("OTEL_BSP_MAX_QUEUE_SIZE"), 16'384, warnings, 1);
  out.batch_size = std::min(
      out.queue_size, number_in<std::size_t>(variable("OTEL_BSP_MAX_EXPORT_BATCH_SIZE"), 1'024, warnings, 1));
  expect_one_of(exporter_variable("PROTOCOL"), {"http/json"}, warnings);
  expect_one_of(exporter_variable("COMPRESSION"), {"none"}, warnings);
  expect_one_of(variable("OTEL_TRACES_EXPORTER"), {"otlp", "none"}, warnings);
  expect_one_of(variable("OTEL_SDK_DISABLED"), {"true", "false"}, warnings);
  return out;
}

std::vector<std::string> apply_environment(HubConfig& config) {
  if (lower(variable("OTEL_SDK_DISABLED").value) == "true" ||
      lower(variable("OTEL_TRACES_EXPORTER").value) == "none") {
    config.otlp_endpoint.clear();
    return {};
  }
  if (config.otlp_endpoint.empty()) {
    const auto given = exporter_variable("ENDPOINT");
    const auto url = lower(given.value);
    if (url.empty()) return {};
    if (!url.starts_with("http://") && !url.starts_with("https://"))
      return {given.ignored("expected a URL such as http://127.0.0.1:4318")};
    if (lower(exporter_variable("PROTOCOL").value) == "grpc")
      return {given.ignored("its protocol is grpc; set otlp_endpoint to the collector's HTTP port")};
    if (const auto usable = check_exporter(); !usable) return {given.ignored(usable.error().message)};
    config.otlp_endpoint = given.value;
  }
  return read_settings(config).warnings;
}

}  // namespace processhub::otlp
