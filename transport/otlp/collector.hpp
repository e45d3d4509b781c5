// Collector: one OTLP/HTTP connection, which libcurl reopens when it has to. Used by the exporter's thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "transport/otlp/libcurl.hpp"
#include "transport/otlp/settings.hpp"

namespace processhub::otlp {

struct ExportResult {
  std::size_t accepted = 0;
  std::string failure{};  ///< empty: all spans were accepted
  bool is_retryable = false;
  std::chrono::seconds retry_after{};  ///< zero: the collector has named no time
};

class Collector {
 public:
  /// A request polls `should_abort` at least once a second.
  Collector(const Settings& settings, std::function<bool()> should_abort);
  Collector(const Collector&) = delete;
  Collector& operator=(const Collector&) = delete;

  /// Makes one attempt. `spans`: how many the body has.
  ExportResult post(const std::string& body, std::size_t spans);

 private:
  std::function<bool()> should_abort_;
  std::string response_{};
  const std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers_;
  const std::unique_ptr<CURL, void (*)(CURL*)> curl_{libcurl().curl_easy_init(), libcurl().curl_easy_cleanup};
};

}  // namespace processhub::otlp
