// SimDriver: one incarnation of a simulated node. It runs the NodeIngress and the NodeLoop of a real hub, and
// is their environment in place of HubNode and HubLoop.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "core/node/node_ingress.hpp"
#include "core/node/node_loop.hpp"
#include "transport/sim/machine/sim_callbacks.hpp"
#include "transport/sim/machine/sim_registry_file.hpp"
#include "transport/sim/node/core_port.hpp"
#include "transport/sim/node/sim_transport.hpp"
#include "transport/sim/node/sim_views.hpp"

namespace processhub::sim {

class SimDriver final : private runtime::NodeProcess,
                        private runtime::LoopOutput,
                        private runtime::NodeProbe {
 public:
  /// All of it outlives the driver.
  struct Site {
    const HubConfig& config;
    NodeId self;
    const SimProcess& process;
    const SimClock& clock;
    const LoadSample& load;
    SimViews& views;
    bool is_lean;                    ///< the views are not updated
    store::Store* children;          ///< may be null
    store::Store* notes;             ///< may be null
    SimRegistryFile* registry_file;  ///< may be null
    std::shared_ptr<const CurrentSubscriptions> subscriptions;
    Rng rng;
    std::function<void(const protocol::Event&)> on_event;
    std::function<void(const protocol::Effect&)> on_effect;
  };

  SimDriver(Site site, std::unique_ptr<CorePort> core, std::unique_ptr<SimTransport> transport);

  void start(SimWorkers& workers);
  /// One turn, or several if one is cut short.
  void turn();
  runtime::NodeIngress& ingress() { return ingress_; }
  runtime::NodeLoop& loop() { return loop_; }
  CorePort& port() { return *port_; }
  /// The current snapshot, in lean mode too.
  const protocol::ClusterSnapshot& look();
  HubStats stats() const;

  // -- the other threads of the process
  /// Runs `submit` as a thread with a low priority.
  void with_low_priority(const std::function<void()>& submit);
  /// Runs `submit` between two phases of a coming turn. Until then, turns often run out of time.
  void during_turn(std::function<void()> submit);

 private:
  // -- NodeProcess
  Time now() const override { return site_.clock.now(); }
  void log(protocol::effect::Log&& /*line*/) override {}  // observers see the core's lines as effects
  bool caller_has_low_priority() const override { return has_low_priority_; }
  /// Not that of the real thread, which depends on what ran earlier in the process.
  std::uint32_t caller_stripe() const override { return 0; }
  std::uint64_t hash_of(std::string_view id) const override;
  LocalWorker find_local(std::string_view id, std::uint64_t hash) const override;
  void observe(const runtime::OutgoingMessage& /*message*/, TracePtr& /*trace*/,
               CallAnswer& /*answer*/) override {}
  void on_lost(std::string_view /*to*/, std::string_view /*message*/, const Error& /*why*/) override {
    ++lost_;
  }
  void ask_store(store::Request&& request) override;

  // -- LoopOutput
  void publish_views(protocol::Core& core) override;
  void notify(protocol::Effect&& effect) override;
  LoadSample measure_load() override { return site_.load; }

  // -- NodeProbe
  void before_event(const protocol::Event& event) override { site_.on_event(event); }
  void before_effect(protocol::Effect& effect) override;
  void after_effect(const protocol::Effect& effect) override { workers_->after_effect(effect); }
  void before_direct(std::string_view id, std::uint64_t serial,
                     const protocol::PostedMessage& message) override;
  void between_phases() override;
  bool is_out_of_time() override;

  void show(protocol::Effect& effect);

  Site site_;
  const std::unique_ptr<CorePort> port_;
  const std::unique_ptr<SimTransport> transport_;
  SimCallbacks callbacks_{};
  runtime::NodeContext context_;
  runtime::NodeIngress ingress_{context_};
  runtime::NodeLoop loop_{context_, *this};
  runtime::LoopTenure tenure_{};
  SimWorkers* workers_ = nullptr;
  std::deque<std::function<void()>> racing_{};  ///< see during_turn()
  bool has_low_priority_ = false;
  bool was_cut_short_ = false;
  std::uint64_t lost_ = 0;
};

}  // namespace processhub::sim
