// HubLoop: THE thread of a hub. It owns the core and the transport; every turn looks at the network, takes
// commands, lets the core work, carries out its effects and publishes what changed. It never works longer
// than a few milliseconds between two polls of the network.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "core/base/containers.hpp"
#include "core/node/commands.hpp"
#include "core/node/legacy.hpp"
#include "core/node/turn_budget.hpp"
#include "core/protocol/hub/hub_core.hpp"
#include "core/protocol/messaging/direct_calls.hpp"
#include "core/protocol/registry/running_news.hpp"
#include "core/runtime/crash/crash_site.hpp"
#include "core/runtime/executors/thread_executor.hpp"
#include "core/runtime/loop/arrivals.hpp"
#include "core/runtime/loop/effect_performer.hpp"
#include "core/runtime/loop/load_meter.hpp"
#include "core/runtime/loop/loop_thread.hpp"
#include "core/runtime/operate/tap.hpp"
#include "core/runtime/views/cluster_view.hpp"
#include "core/runtime/views/registry_view.hpp"
#include "core/worker/child_watch.hpp"
#include "processhub/config.hpp"
#include "processhub/transport.hpp"

namespace processhub::runtime {

class HubLoop {
 public:
  /// Everything outlives the loop. The core is driven by the loop thread alone once start() was called.
  struct World {
    const HubConfig& config;
    std::unique_ptr<protocol::HubCore> core;
    std::unique_ptr<Transport> transport;
    Commands& commands;
    LoopTraffic& traffic;
    WorkerHost& host;
    RegistryView& registry;
    ChildWatch& watch;
    ClusterView& cluster;
    CallbackPool& callbacks;
    HookRunner& hooks;
    const Logger& log;
    Tap& tap;
    EffectPerformer::Admin admin;
    EffectPerformer::AskStore ask_store;
    std::function<void()> on_terminated;
    CrashSite* crash_site;  ///< may be null
  };

  explicit HubLoop(World world);
  ~HubLoop();  ///< stop(at_once) and join()
  HubLoop(const HubLoop&) = delete;
  HubLoop& operator=(const HubLoop&) = delete;

  void start() { thread_.start(); }
  /// Any thread: the loop ends its turn, stops the workers, answers everything open with `stopped`, and ends.
  void stop(StopWorkers how);
  void join() { thread_.join(); }
  /// Regularly, from another thread: frees the loop from an inline handler that does not return.
  void watch(LoopThread::Clock::time_point now);
  /// After join().
  Legacy take_legacy() { return legacy_.take(); }
  /// For any thread.
  protocol::DirectCalls& direct_calls() { return world_.core->direct_calls(); }
  /// Any thread: the loop looks at its queue soon.
  void wake() { world_.transport->wake(); }
  /// An answer that a worker gives on the loop thread, in an inline handler: it goes out in this very turn.
  /// False (and the answer untouched) on any other thread.
  bool take_answer(protocol::ReplyRef to, Result<Bytes>& answer) { return inline_answers_.take(to, answer); }
  /// Any thread: something is due at `time`; wakes the loop if it would sleep longer.
  void due_at(Time time) {
    if (time.count() < sleeps_until_.load()) wake();
  }

 private:
  void run(std::shared_ptr<LoopTenure> interrupted);
  void turn();
  Duration idle_time();
  void look_at_network(Duration timeout);
  void take_arrivals();
  void take_commands();
  void step(Command&& command);
  void take_what_effects_caused();
  void finish_turn();
  void publish_views();
  void publish_registry();
  void renew_worker_lease();
  void account();
  void wind_down();
  void save_workers();
  void stop_workers();
  void wait_for_workers(const std::function<bool()>& done);
  void drop_commands(const Error& error);
  void drop(Command& command, const Error& error);
  void drop_message(protocol::Event& event, const Error& error);
  void end_direct_calls(const std::vector<protocol::PostedMessage>& left, const Error& error);
  Error ending() const;
  void see_time() { now_ = boot_now(); }
  void step_core(protocol::Event&& event);

  World world_;
  OpenAnswers answers_;
  EffectPerformer performer_;
  LoadMeter meter_{};
  protocol::Effects effects_{};
  Time now_{};
  bool more_ = true;  // work is waiting: do not sleep
  LoopLag lag_{};
  TurnSlice slice_{};
  FrameBudget frames_{};
  Arrivals arrivals_;
  TakenCommands taken_;
  std::vector<LoopTraffic::Bucket> taken_buckets_{};
  InlineAnswers inline_answers_{};
  RefusedLinks refused_links_{};
  protocol::RunningNews running_{};  ///< for child_running hooks, while there are any
  LegacyKeeper legacy_{};
  std::atomic<Time::rep> sleeps_until_{0};
  StopOrder stop_{};
  LoopThread thread_{[this](auto interrupted) { run(std::move(interrupted)); }};
};

}  // namespace processhub::runtime
