#include "transport/otlp/exporter.hpp"

#include <algorithm>
#include <atomic>
#include <bit>
#include <condition_variable>
#include <limits>
#include <thread>
#include <vector>

#include "core/base/clock.hpp"
#include "core/base/mutex.hpp"
#include "transport/otlp/libcurl.hpp"
#include "transport/otlp/span_json.hpp"

namespace processhub::otlp {

namespace {

constexpr std::size_t kMostQueued = 16'384;
constexpr std::size_t kBatch = 1'024;
constexpr std::chrono::milliseconds kExportEvery{500};
constexpr long kTimeoutMs = 2'000;

std::string traces_url(std::string endpoint) {
  constexpr std::string_view kPath = "/v1/traces";
  while (endpoint.ends_with('/')) endpoint.pop_back();
  return endpoint.ends_with(kPath) ? endpoint : endpoint.append(kPath);
}

/// One connection, which libcurl reopens when it has to. One thread.
class Collector {
 public:
  explicit Collector(const std::string& url) {
    if (!curl_) return;
    const curl_write_callback discard = [](char*, std::size_t size, std::size_t count, void*) {
      return size * count;
    };
    libcurl().curl_easy_setopt(curl_.get(), CURLOPT_URL, url.c_str());
    libcurl().curl_easy_setopt(curl_.get(), CURLOPT_HTTPHEADER, headers_.get());
    libcurl().curl_easy_setopt(curl_.get(), CURLOPT_WRITEFUNCTION, discard);
    libcurl().curl_easy_setopt(curl_.get(), CURLOPT_TIMEOUT_MS, kTimeoutMs);
    libcurl().curl_easy_setopt(curl_.get(), CURLOPT_NOSIGNAL, 1L);
  }

  bool post(const std::string& body) {
    if (!curl_) return false;
    libcurl().curl_easy_setopt(curl_.get(), CURLOPT_POSTFIELDS, body.c_str());
    long status = 0;
    if (libcurl().curl_easy_perform(curl_.get()) == CURLE_OK)
      libcurl().curl_easy_getinfo(curl_.get(), CURLINFO_RESPONSE_CODE, &status);
    return status / 100 == 2;
  }

 private:
  const std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers_{
      libcurl().curl_slist_append(libcurl().curl_slist_append(nullptr, "Content-Type: application/json"),
                                  "Expect:"),
      libcurl().curl_slist_free_all};
  const std::unique_ptr<CURL, void (*)(CURL*)> curl_{libcurl().curl_easy_init(), libcurl().curl_easy_cleanup};
};

class Exporter final : public SpanSink {
 public:
  explicit Exporter(const HubConfig& config)
      : resource_{config.hub_id, config.name},
        sample_(config.trace_sample),
        collector_(traces_url(config.otlp_endpoint)) {}
  /// Sends what is left.
  ~Exporter() override {
    {
      const LockGuard lock(mutex_);
      is_closed_ = true;
    }
    changed_.notify_one();
    thread_.join();
  }
  Exporter(const Exporter&) = delete;
  Exporter& operator=(const Exporter&) = delete;

  void record(Span span) override {
    const LockGuard lock(mutex_);
    if (queue_.size() >= kMostQueued) return static_cast<void>(++dropped_);
    queue_.push_back(std::move(span));
    if (queue_.size() == kBatch) changed_.notify_one();
  }

  /// The id is random, so it decides.
  Trace start_trace() const override {
    auto trace = Trace::start();
    const auto draw = std::bit_cast<std::array<std::uint32_t, 4>>(trace.id).back();
    trace.flags = draw < sample_ * (std::numeric_limits<std::uint32_t>::max() + 1.0) ? 1 : 0;
    return trace;
  }

  SpanCounts counts() const override { return {exported_, dropped_}; }

 private:
  void run() {
    for (bool is_last = false; !is_last;) {
      UniqueLock lock(mutex_);
      if (!is_closed_ && (is_failing_ || queue_.size() < kBatch)) changed_.wait_for(lock, kExportEvery);
      is_last = is_closed_;
      const auto spans = std::exchange(queue_, {});
      lock.unlock();
      send(spans);
    }
  }

  /// After a failure it does not encode the rest.
  void send(std::span<const Span> spans) {
    while (!spans.empty()) {
      const auto batch = spans.first(std::min(spans.size(), kBatch));
      const auto wall_lead = std::chrono::system_clock::now().time_since_epoch() - boot_now();
      is_failing_ = !collector_.post(export_request(resource_, batch, wall_lead));
      if (is_failing_) return static_cast<void>(dropped_ += spans.size());
      exported_ += batch.size();
      spans = spans.subspan(batch.size());
    }
  }

  const Resource resource_;
  const double sample_;
  Collector collector_;
  bool is_failing_ = false;  ///< of the thread
  std::atomic<std::uint64_t> exported_{0};
  std::atomic<std::uint64_t> dropped_{0};
  Mutex mutex_{};
  std::condition_variable changed_{};
  std::vector<Span> queue_ PH_GUARDED_BY(mutex_){};
  bool is_closed_ PH_GUARDED_BY(mutex_) = false;
  std::thread thread_{[this] { run(); }};
};

}  // namespace

Result<void> check_exporter() { return libcurl().check("otlp_endpoint: "); }

Result<std::shared_ptr<SpanSink>> make_exporter(const HubConfig& config) {
  if (const auto usable = check_exporter(); !usable) return usable.error();
  static const auto initialized = libcurl().curl_global_init(CURL_GLOBAL_DEFAULT);
  if (initialized != CURLE_OK)
    return {ErrorCode::system, std::string("otlp_endpoint: ") + libcurl().curl_easy_strerror(initialized)};
  return std::shared_ptr<SpanSink>(std::make_shared<Exporter>(config));
}

}  // namespace processhub::otlp
