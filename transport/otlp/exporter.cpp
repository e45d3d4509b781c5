#include "transport/otlp/exporter.hpp"

#include <algorithm>
#include <atomic>
#include <bit>
#include <condition_variable>
#include <deque>
#include <limits>
#include <random>
#include <thread>
#include <vector>

#include "core/base/clock.hpp"
#include "core/base/mutex.hpp"
#include "core/base/thread_name.hpp"
#include "transport/otlp/collector.hpp"
#include "transport/otlp/span_json.hpp"

namespace processhub::otlp {

namespace {

constexpr Duration kFirstBackoff = std::chrono::seconds(1);
constexpr Duration kLongestBackoff = std::chrono::seconds(16);
constexpr Duration kFlushTime = std::chrono::seconds(2);
/// A node without new spans cannot find out that the collector works again.
constexpr Duration kFailureReported = std::chrono::minutes(10);

class Exporter final : public SpanSink {
 public:
  explicit Exporter(Settings settings) : settings_(std::move(settings)) {}
  /// Sends what is left, without retries and for at most kFlushTime.
  ~Exporter() override {
    flush_until_ = boot_now() + kFlushTime;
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
    if (queue_.size() >= settings_.queue_size) {
      ++dropped_;
      has_overflowed_ = true;
      return;
    }
    queue_.push_back(std::move(span));
    if (queue_.size() == 1 || queue_.size() == settings_.batch_size) changed_.notify_one();
  }

  /// The id is random, so it decides.
  Trace start_trace() const override {
    auto trace = Trace::start();
    const auto draw = std::bit_cast<std::array<std::uint32_t, 4>>(trace.id).back();
    trace.flags = draw < settings_.sample * (std::numeric_limits<std::uint32_t>::max() + 1.0) ? 1 : 0;
    return trace;
  }

  SpanCounts counts() const override { return {exported_, dropped_, !failure().empty()}; }

  std::string failure() const override {
    const LockGuard lock(mutex_);
    return boot_now() - attempted_ < kFailureReported ? failure_ : std::string();
  }

 private:
  void run() {
    name_this_thread("ph-spans");
    for (auto batch = next_batch(); !batch.empty(); batch = next_batch())
      if (!send(batch)) return;
  }

  /// Waits for spans. Empty when the exporter is closed and has none left.
  std::vector<Span> next_batch() {
    UniqueLock lock(mutex_);
    while (!is_closed_ && queue_.empty()) changed_.wait(lock);
    const auto due = boot_now() + settings_.delay;
    while (!is_closed_ && queue_.size() < settings_.batch_size && boot_now() < due)
      changed_.wait_for(lock, due - boot_now());
    const auto end =
        queue_.begin() + static_cast<std::ptrdiff_t>(std::min(queue_.size(), settings_.batch_size));
    std::vector<Span> batch(std::make_move_iterator(queue_.begin()), std::make_move_iterator(end));
    queue_.erase(queue_.begin(), end);
    return batch;
  }

  /// False: the exporter is closed, and gives up the remaining spans.
  bool send(std::span<const Span> batch) {
    const auto wall_lead = std::chrono::system_clock::now().time_since_epoch() - boot_now();
    const auto body = export_request(settings_.resource, batch, wall_lead);
    const auto deadline = std::max(boot_now(), next_attempt_) + settings_.batch_timeout;
    while (true) {
      const bool is_open = wait_for_next_attempt();
      if (!is_open && (boot_now() < throttled_until_ || is_flush_over())) return false;
      const auto result = collector_.post(body, batch.size());
      note(result);
      if (result.is_retryable && !is_open) return false;
      if (result.is_retryable && next_attempt_ < deadline) continue;
      exported_ += result.accepted;
      dropped_ += batch.size() - result.accepted;
      return true;
    }
  }

  /// False, at once, when the exporter is closed.
  bool wait_for_next_attempt() {
    UniqueLock lock(mutex_);
    while (!is_closed_ && boot_now() < next_attempt_) changed_.wait_for(lock, next_attempt_ - boot_now());
    return !is_closed_;
  }

  /// The backoff outlasts a dropped batch, so that the next batch does not hit the collector at once.
  void note(const ExportResult& result) {
    const auto now = boot_now();
    backoff_ = result.is_retryable ? std::clamp(2 * backoff_, kFirstBackoff, kLongestBackoff) : Duration();
    const Duration jitter(std::uniform_int_distribution<Duration::rep>(0, backoff_.count() / 2)(random_));
    throttled_until_ = now + result.retry_after;
    next_attempt_ = throttled_until_ > now ? throttled_until_ : now + backoff_ - jitter;
    const LockGuard lock(mutex_);
    attempted_ = now;
    failure_ = result.failure;
    if (std::exchange(has_overflowed_, false) && failure_.empty())
      failure_ = "spans were dropped because the queue for the OpenTelemetry collector was full";
  }

  bool is_flush_over() const { return boot_now() > flush_until_.load(); }

  const Settings settings_;
  std::atomic<Time> flush_until_{Time::max()};
  std::atomic<std::uint64_t> exported_{0};
  std::atomic<std::uint64_t> dropped_{0};

  // Only the thread uses these.
  Collector collector_{settings_, [this] { return is_flush_over(); }};
  std::minstd_rand random_{std::random_device()()};
  Duration backoff_{};
  Time next_attempt_{};
  Time throttled_until_{};  ///< by Retry-After

  mutable Mutex mutex_{};
  std::condition_variable changed_{};
  std::deque<Span> queue_ PH_GUARDED_BY(mutex_){};
  Time attempted_ PH_GUARDED_BY(mutex_){};
  std::string failure_ PH_GUARDED_BY(mutex_){};        ///< of the last attempt
  bool has_overflowed_ PH_GUARDED_BY(mutex_) = false;  ///< since the last attempt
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
  return std::shared_ptr<SpanSink>(std::make_shared<Exporter>(read_settings(config)));
}

}  // namespace processhub::otlp
