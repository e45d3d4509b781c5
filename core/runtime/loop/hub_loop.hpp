// HubLoop: the loop thread of a hub. It runs the turns of a NodeLoop, and passes their results to the views,
// the hooks and the admin verbs of the program.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "core/node/node_loop.hpp"
#include "core/protocol/registry/running_news.hpp"
#include "core/runtime/crash/crash_site.hpp"
#include "core/runtime/hooks/hook_runner.hpp"
#include "core/runtime/loop/load_meter.hpp"
#include "core/runtime/loop/loop_thread.hpp"
#include "core/runtime/loop/proxy_threads.hpp"
#include "core/runtime/loop/refused_links.hpp"
#include "core/runtime/operate/tap.hpp"
#include "core/runtime/views/cluster_view.hpp"
#include "core/runtime/views/registry_view.hpp"
#include "core/worker/child_watch.hpp"

namespace processhub::runtime {

class HubLoop final : private LoopOutput {
 public:
  /// Everything outlives the loop.
  struct World {
    NodeContext& node;
    RegistryView& registry;
    ChildWatch& watch;
    ClusterView& cluster;
    HookRunner& hooks;
    const Logger& log;
    Tap& tap;
    std::function<void(protocol::effect::AdminQuery)> admin;
    std::function<void()> on_terminated;
    CrashSite* crash_site;  ///< may be null
    ProxyThreads& proxy;
  };

  explicit HubLoop(World world) : world_(std::move(world)), loop_(world_.node, *this) {}
  ~HubLoop() override;  ///< stop(at_once) and join()
  HubLoop(const HubLoop&) = delete;
  HubLoop& operator=(const HubLoop&) = delete;

  void start();
  /// Any thread: the loop ends its turn, stops the workers, answers everything open with `stopped`, and ends.
  /// The first call counts.
  void stop(StopWorkers how);
  void join() { thread_.join(); }
  /// Regularly, from another thread: frees the loop from an inline handler that does not return.
  void watch(LoopThread::Clock::time_point now);
  /// After join().
  Legacy take_legacy() { return loop_.take_legacy(); }

 private:
  void run(std::shared_ptr<LoopTenure> interrupted);
  void keep_house();
  void count_drops();
  void shut_down();
  void publish_registry(protocol::Core& core);

  // -- LoopOutput
  void publish_views(protocol::Core& core) override;
  void notify(protocol::Effect&& effect) override;
  LoadSample measure_load() override { return meter_.measure(); }

  World world_;
  NodeLoop loop_;
  LoadMeter meter_{};
  RefusedLinks refused_links_{};
  protocol::RunningNews running_{};  ///< for child_running hooks, while there are any
  Time drops_due_{};
  std::atomic<StopWorkers> stop_how_{StopWorkers::at_once};
  std::atomic<bool> stops_{false};
  LoopThread thread_{[this](auto interrupted) { run(std::move(interrupted)); }};
};

}  // namespace processhub::runtime
