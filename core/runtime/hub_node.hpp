// HubNode: one incarnation of a hub as a node, from bind to stop. It gives core/node real threads, sockets
// and a clock, and owns the views that other threads read. Any thread may call it until it is destroyed;
// after stop(), everything answers `stopped`.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/home_process.hpp"
#include "core/node/worker_relay.hpp"
#include "core/runtime/calls/callback_pool.hpp"
#include "core/runtime/crash/crash_site.hpp"
#include "core/runtime/executors/thread_executor.hpp"
#include "core/runtime/hooks/hook_runner.hpp"
#include "core/runtime/hub_parts.hpp"
#include "core/runtime/loop/hub_loop.hpp"
#include "core/runtime/node_storage.hpp"
#include "core/runtime/operate/logging.hpp"
#include "core/runtime/operate/tap.hpp"
#include "core/runtime/views/cluster_view.hpp"
#include "core/runtime/views/list_pages.hpp"
#include "core/runtime/views/registry_view.hpp"
#include "core/worker/child_watch.hpp"

namespace processhub::runtime {

class HubNode final : private WorkerRelay, private NodeProcess {
 public:
  /// What the incarnations of one hub share; outlives them.
  struct Shared {
    std::shared_ptr<const WorkerTypes> types;
    const HubParts& parts;
    CallbackPool& callbacks;
    HookRunner& hooks;
    const Logger& log;
    std::function<void(HubNode&, const protocol::effect::AdminQuery&)>
        admin;                        ///< called on the callback pool
    std::function<void()> on_end;     ///< the node was ended by its cluster; called on its loop
    HubPort& hub;                     ///< whose node it is, as workers reach it
    std::shared_ptr<SpanSink> spans;  ///< null: none are recorded
    std::shared_ptr<CurrentSubscriptions> subscriptions;
    bool has_default_name;
  };

  struct Network {
    std::unique_ptr<Transport> transport{};
    BoundAddresses bound{};
    BoundAddresses told{};  ///< to peers
  };

  /// Builds the strategies and the transport, and binds; nothing runs before start(). `before`: the node that
  /// Hub::promote() replaces; else null.
  static Result<std::unique_ptr<HubNode>> make(HubConfig config, const Shared& shared, const HubNode* before);
  HubNode(HubConfig config, NodeId id, const Shared& shared, Network network, StrategySet strategies,
          NodeStorage storage);  ///< use make()
  ~HubNode() override;           ///< stop(at_once)
  HubNode(const HubNode&) = delete;
  HubNode& operator=(const HubNode&) = delete;

  /// Before start(), so that the node joins with its hosts ready. `first`: as in HostPool::keep_hosts().
  Result<void> start_hosts(std::unique_ptr<HostConnection> first);
  void start();
  void stop(StopWorkers how);
  /// After stop(with_state).
  Legacy take_legacy() { return loop_.take_legacy(); }

  const HubConfig& config() const { return config_; }
  NodeId id() const { return id_; }
  const std::string& endpoint() const { return endpoint_; }
  /// In a forked process there is nothing in these two.
  const RegistryView& registry() const { return home_.left() ? nothing().registry : registry_; }
  std::vector<ChildInfo> list(ListFilter filter) const {
    return home_.left() ? std::vector<ChildInfo>{} : pages_.next(std::move(filter));
  }
  const ClusterView& cluster() const { return home_.left() ? nothing().cluster : cluster_; }
  HubStats stats() const;
  LoopMeters meters() const;
  std::size_t commands_waiting() const { return node_.commands.size(); }
  WorkerCounts worker_counters() const { return host_->counts(); }
  WorkerLoad load() const { return host_.threads().load(); }
  const WorkerHost& workers() const { return host_; }
  store::Store* store() const { return storage_.children.get(); }
  /// Null: there is no `registry_file`.
  const RegistryWriter* registry_writer() const { return storage_.registry.writer.get(); }

  protocol::Token new_token() { return ++last_token_; }
  NodeIngress& ingress() { return ingress_; }
  PriorityProxy* proxy() const { return proxy_.get(); }
  Tap& tap() { return tap_; }

 private:
  struct Nothing {
    Nothing() { cluster.end(HomeProcess::error().message); }
    RegistryView registry{};
    ClusterView cluster{};
  };
  static const Nothing& nothing();
  void log_start(const BoundAddresses& bound, const BoundAddresses& told) const;
  static Result<Network> open_network(const HubConfig& config, const HubParts& parts);
  protocol::Identity identity(const BoundAddresses& advertised) const;
  HubLoop::World world();

  // -- NodeProcess
  Time now() const override { return boot_now(); }
  void log(protocol::effect::Log&& line) override;
  bool caller_has_low_priority() const override { return proxy_->caller_has_low_priority(); }
  std::uint32_t caller_stripe() const override { return thread_stripe(); }
  std::uint64_t hash_of(std::string_view id) const override { return RegistryView::hash_of(id); }
  LocalWorker find_local(std::string_view id, std::uint64_t hash) const override;
  void observe(const OutgoingMessage& sent, TracePtr& trace, CallAnswer& answer) override;
  void on_lost(std::string_view to, std::string_view message, const Error& why) override;
  void ask_store(store::Request&& request) override;

  // -- WorkerEvents
  void on_watch(std::chrono::steady_clock::time_point now) override { loop_.watch(now); }
  ChildWatch& watch() override { return watch_; }
  HubPort& hub() override { return shared_.hub; }
  bool alters_starts() override { return shared_.hooks.alters_starts(); }
  void on_starting(const protocol::SharedSpec& spec, std::function<void(Result<ChildSpec>)> begin) override {
    shared_.hooks.alter_start(spec.whole(), std::move(begin));
  }
  void on_dead_letter(std::string_view child, std::string_view message, std::string_view why) override;
  void on_report(protocol::LogLevel level, std::string text) override;

  const HomeProcess home_{};
  const HubConfig config_;
  const NodeId id_;
  const Shared shared_;
  const std::string endpoint_;
  const NodeStorage storage_;
  /// During a promotion two nodes share the writer, and only one of them may close it.
  bool owns_registry_writer_ = storage_.registry.content != nullptr;
  const std::shared_ptr<CrashSite> crash_site_;  ///< null: `crash_handler` is off
  const std::shared_ptr<ProxyThreads> proxy_ = std::make_shared<ProxyThreads>(config_.shutdown_timeout);
  RegistryView registry_{id_};
  const ListPages pages_{registry_};
  ChildWatch watch_;
  ClusterView cluster_;
  std::atomic<protocol::Token> last_token_{0};
  std::atomic<std::uint64_t> dead_letters_{0};
  Tap tap_{};
  protocol::HubCore core_;
  const std::unique_ptr<Transport> transport_;
  NodeContext node_{config_,
                    core_,
                    *transport_,
                    *this,
                    shared_.callbacks,
                    *shared_.subscriptions,
                    &tap_,
                    shared_.spans != nullptr};
  NodeIngress ingress_{node_};
  HubLoop loop_;     // its thread ends in the destructor's body, before anything it uses
  WorkerHost host_;  // destroyed first, because its workers use the members above
};

}  // namespace processhub::runtime
