#include "transport/otlp/collector.hpp"

#include <algorithm>
#include <charconv>

#include "core/api/msgpack_json.hpp"
#include "core/base/text/shown_text.hpp"

namespace processhub::otlp {

namespace {

constexpr std::size_t kLongestResponse = 1U << 20U;
constexpr curl_off_t kLongestRetryAfterSeconds = 300;

curl_slist* header_list(KeyValues headers) {
  headers["content-type"] = "application/json";
  headers.emplace("user-agent", "ProcessHub-OTLP-Exporter-Cpp/" PROCESSHUB_VERSION);
  auto* list = libcurl().curl_slist_append(nullptr, "Expect:");
  for (const auto& [name, value] : headers)  // "name;" is how libcurl spells an empty header
    list = libcurl().curl_slist_append(
        list, std::string(name).append(value.empty() ? ";" : ": ").append(value).c_str());
  return list;
}

/// A string or a count, because protobuf's JSON allows both for a 64-bit integer. Empty for anything else.
std::string text_at(const Json& response, const char* path) {
  const Json::json_pointer pointer(path);
  if (!response.contains(pointer)) return {};
  const auto& value = response.at(pointer);
  return value.is_string() ? value.get<std::string>() : value.is_number_unsigned() ? value.dump() : "";
}

std::string with_reason(const std::string& failure, const std::string& reason) {
  return reason.empty() ? failure : failure + ": " + shown_text(shortened(reason));
}

ExportResult result_of(long status, const std::string& body, std::size_t spans) {
  const auto response = Json::parse(body, nullptr, false);
  if (status / 100 != 2) {
    const bool may_quote_key = status == 401 || status == 403;
    return {.failure = with_reason(
                "the OpenTelemetry collector refuses spans with HTTP status " + std::to_string(status),
                may_quote_key ? "" : text_at(response, "/message")),
            .is_retryable = status == 429 || status == 502 || status == 503 || status == 504};
  }
  const auto count = text_at(response, "/partialSuccess/rejectedSpans");
  std::size_t rejected = 0;
  std::from_chars(count.data(), count.data() + count.size(), rejected);
  rejected = std::min(rejected, spans);
  if (rejected == 0) return {spans};
  return {spans - rejected,
          with_reason("the OpenTelemetry collector has rejected " + std::to_string(rejected) + " of " +
                          std::to_string(spans) + " spans",
                      text_at(response, "/partialSuccess/errorMessage"))};
}

}  // namespace

Collector::Collector(const Settings& settings, std::function<bool()> should_abort)
    : should_abort_(std::move(should_abort)),
      headers_(header_list(settings.headers), libcurl().curl_slist_free_all) {
  if (!curl_) return;
  const curl_write_callback receive = [](char* data, std::size_t size, std::size_t count, void* self) {
    auto& response = static_cast<Collector*>(self)->response_;
    if (response.size() < kLongestResponse) response.append(data, size * count);
    return size * count;
  };
  const curl_xferinfo_callback progress = [](void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<Collector*>(self)->should_abort_() ? 1 : 0;
  };
  const auto set = [this](CURLoption option, auto value) {
    libcurl().curl_easy_setopt(curl_.get(), option, value);
  };
  set(CURLOPT_URL, settings.url.c_str());
  set(CURLOPT_HTTPHEADER, headers_.get());
  set(CURLOPT_WRITEFUNCTION, receive);
  set(CURLOPT_WRITEDATA, this);
  set(CURLOPT_XFERINFOFUNCTION, progress);
  set(CURLOPT_XFERINFODATA, this);
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_TIMEOUT_MS, static_cast<long>(settings.request_timeout.count()));
  set(CURLOPT_NOSIGNAL, 1L);
  if (!settings.certificate.empty()) {
    set(CURLOPT_CAINFO, settings.certificate.c_str());
    set(CURLOPT_CAPATH, nullptr);
  }
  if (!settings.client_certificate.empty()) set(CURLOPT_SSLCERT, settings.client_certificate.c_str());
  if (!settings.client_key.empty()) set(CURLOPT_SSLKEY, settings.client_key.c_str());
}

ExportResult Collector::post(const std::string& body, std::size_t spans) {
  if (!curl_) return {.failure = "libcurl could not be initialized, so no spans are exported"};
  response_.clear();
  libcurl().curl_easy_setopt(curl_.get(), CURLOPT_POSTFIELDS, body.c_str());
  if (const auto code = libcurl().curl_easy_perform(curl_.get()); code != CURLE_OK)
    return {.failure =
                with_reason("the OpenTelemetry collector is unreachable", libcurl().curl_easy_strerror(code)),
            .is_retryable = true};
  long status = 0;
  libcurl().curl_easy_getinfo(curl_.get(), CURLINFO_RESPONSE_CODE, &status);
  auto result = result_of(status, response_, spans);
  curl_off_t seconds = 0;
  if (result.is_retryable) libcurl().curl_easy_getinfo(curl_.get(), CURLINFO_RETRY_AFTER, &seconds);
  result.retry_after = std::chrono::seconds(std::clamp<curl_off_t>(seconds, 0, kLongestRetryAfterSeconds));
  return result;
}

}  // namespace processhub::otlp
