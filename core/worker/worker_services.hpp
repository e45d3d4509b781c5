// WorkerServices: what the workers of one node share: options, the executor, the way to the node, and
// reports. It knows no worker, so a part that has only this cannot schedule or end one. Any thread.
#pragma once

#include <atomic>
#include "core/api/span.hpp"
#include "core/api/subscriptions.hpp"
#include "core/protocol/tap.hpp"
#include "core/worker/blocking_jobs.hpp"
#include "core/worker/durable/durable_life.hpp"
#include "core/worker/event_port.hpp"
#include "core/worker/executor.hpp"
#include "core/worker/figures/flow_sampler.hpp"
#include "core/worker/figures/slow_calls.hpp"
#include "core/worker/member_handlers.hpp"
#include "core/worker/priority_proxy.hpp"
#include "core/worker/running_code.hpp"
#include "core/worker/worker_concerns.hpp"
#include "core/worker/worker_counters.hpp"
#include "processhub/config.hpp"

namespace processhub::runtime {

class WorkerServices {
 public:
  struct Options {
    NodeId self{};
    /// Null: unknown type. The class must live as long as this function.
    std::function<const WorkerClass*(const std::string& type)> find_class{};
    std::shared_ptr<store::Store> store{};          ///< null: there are no durable children
    std::shared_ptr<const CrashSite> crash_site{};  ///< null: crashes are not reported
    protocol::TapSink* tap = nullptr;               ///< may be null; used only until close()
    CallMemory::Limits call_memory{};
    /// For the simulator: runs as the first part of every handler, and may throw as the handler would.
    std::function<void(const WorkerCell&, const protocol::PostedMessage&)> before_handler{};
    std::shared_ptr<SpanSink> spans{};                            ///< null: none are recorded
    std::shared_ptr<PriorityProxy> proxy{};                       ///< may be null
    std::shared_ptr<const CurrentSubscriptions> subscriptions{};  ///< null: those of the configuration
    bool recreates_workflows = false;  ///< for the test kit: the activation ends after each step
  };
  /// As the options of the same names say.
  struct Limits {
    std::uint64_t max_message_size = 0;
    std::uint32_t turn_batch = 1;
    Duration inline_limit{};
    Duration shutdown_timeout{};
    std::uint32_t mailbox_limit = 0;
    std::uint32_t blocking_threads = 0;
    std::uint32_t blocking_queue = 0;
  };

  NodeId self() const { return options_.self; }
  const std::string& hub_id() const { return hub_id_; }
  const Options& options() const { return options_; }
  const Limits& limits() const { return limits_; }
  const Subscriptions& subscriptions() const { return **subscriptions_; }
  const DurableLife::Limits& durable_limits() const { return durable_limits_; }
  WorkerExecutor& executor() const { return *executor_; }
  EventPort& port() { return port_; }
  WorkerCounters& counters() { return counters_; }
  WorkerConcerns& concerns() { return concerns_; }
  bool closing() const { return closing_.load(std::memory_order_relaxed); }
  Duration uptime() const { return executor_->now() - began_; }
  const MemberHandlers& members() const { return members_; }
  SlowCalls& slow_calls() { return slow_calls_; }
  FlowSampler& flows() { return flows_; }
  BlockingJobs& blocking_jobs() { return blocking_jobs_; }
  void notify(protocol::Event&& event) {
    port_.call([&](WorkerEvents& node) { node.on_event(std::move(event)); });
  }
  void report(protocol::LogLevel level, std::string text);
  /// For what can happen with every message: at most ten a second are logged.
  void warn(std::string text);
  /// A message that no handler will see: its caller gets the error, or it is a dead letter.
  void discard(const std::string& receiver, protocol::PostedMessage& message, Error why);
  void dead_letter(std::string_view receiver, std::string_view message, std::string_view why) {
    counters_.dead_letter();
    port_.call([&](WorkerEvents& node) { node.on_dead_letter(receiver, message, why); });
  }
  /// See CellContext::answer_to().
  virtual std::function<void(Result<Bytes>)> answer_to(std::uint64_t serial, std::uint64_t continuation) = 0;

 protected:
  WorkerServices(const HubConfig& config, Options options, WorkerEvents& events,
                 std::unique_ptr<WorkerExecutor> executor);
  ~WorkerServices() = default;
  void report_failed_send(const store::Postpone& failed, const std::string& message);

  const Options options_;
  const std::string hub_id_;
  const Limits limits_;
  const std::shared_ptr<const CurrentSubscriptions> subscriptions_;
  const std::unique_ptr<WorkerExecutor> executor_;
  const Time began_ = executor_->now();
  EventPort port_;
  const DurableLife::Limits durable_limits_;
  WorkerCounters counters_{};
  SlowCalls slow_calls_{};
  FlowSampler flows_{[this] { return executor_->now(); }};
  BlockingJobs blocking_jobs_{*executor_, limits_.blocking_threads};
  WorkerConcerns concerns_{};
  std::atomic<bool> closing_{false};
  MemberHandlers members_{};
  Mutex warnings_mutex_{};
  Time warnings_since_ PH_GUARDED_BY(warnings_mutex_){};
  std::uint64_t warnings_ PH_GUARDED_BY(warnings_mutex_) = 0;
};

}  // namespace processhub::runtime
