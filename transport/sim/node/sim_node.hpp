// SimNode: the machine and the process of one simulated node. It outlives its incarnations (SimDriver): a
// crashed node can be started again at the same address.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "transport/sim/machine/sim_network.hpp"
#include "transport/sim/machine/sim_registry_file.hpp"
#include "transport/sim/machine/sim_store.hpp"
#include "transport/sim/node/sim_client.hpp"
#include "transport/sim/node/sim_driver.hpp"
#include "transport/sim/node/sim_loop.hpp"
#include "transport/sim/node/sim_process.hpp"
#include "transport/sim/node/sim_views.hpp"
#include "transport/sim/workers/sim_workers.hpp"

namespace processhub::sim {

class SimNode;

/// Sees everything a node takes in and gives out. Called in the order things happen.
class NodeObserver {
 public:
  virtual ~NodeObserver() = default;
  virtual void on_event(const SimNode&, const protocol::Event&) {}
  /// Before the effect is carried out.
  virtual void on_effect(const SimNode&, const protocol::Effect&) {}
  /// A turn ended; the node's registry and cluster snapshot are current.
  virtual void on_turn(const SimNode&) {}
  virtual void on_life(const SimNode&) {}
};

class SimNode final {
 public:
  struct Services {
    Scheduler& scheduler;
    SimNetwork& network;
    const Faults& faults;
    WorkerLog& log;
    const CoreFactory& make_core;
    const UserClasses* classes;  ///< null: those of test_workers.hpp
    NodeObserver& observer;
    bool lean = false;  ///< no registry(), and cluster() is only as new as the last look()
    std::shared_ptr<protocol::SharedPools> pools{};  ///< one copy of what all nodes know
    std::shared_ptr<SharedStore> store{};            ///< null: there is none
    bool speaks_next_version = false;                ///< see next_version.hpp
  };

  /// Not started. `host` is its address; usually the same as its name. A name in the config wins: several
  /// nodes may claim one.
  SimNode(Services services, std::string name, const std::string& host, HubConfig config, Rng rng);
  ~SimNode();
  SimNode(const SimNode&) = delete;
  SimNode& operator=(const SimNode&) = delete;

  /// Starts a new life. `clock_offset`: how far this machine's clock is ahead of virtual time.
  void boot(std::uint64_t incarnation, Duration clock_offset);
  void crash(SimNetwork::Detach how);
  void pause();
  void resume();
  /// What it measures of itself from now on.
  void set_load(const LoadSample& load) { load_ = load; }
  /// From now on a turn of its loop begins this much later.
  void slow(Duration slowness) { loop_.slow(slowness); }
  Duration slowness() const { return loop_.slowness(); }
  /// In this life it was paused, or its clock jumped.
  bool lost_time() const { return clock_.jumped() || paused_for().count() != 0; }
  /// The machine's clock stood still for the others, as in a suspended one: it goes on later than it was.
  void jump_clock(Duration ahead);
  /// An event that gets no answer; ignored unless the node runs.
  void submit(protocol::Event event);
  /// The node has left its cluster. It stops after this turn, as Hub::stop() does.
  void stop() { stops_ = true; }
  /// Null unless the node runs.
  SimDriver* driver() { return driver_.get(); }

  const std::string& name() const { return name_; }
  HostId host() const { return host_; }
  NodeId id() const { return id_; }
  NodeLife life() const { return process_.life(); }
  bool running() const { return process_.running(); }
  const std::string& why_terminated() const { return why_terminated_; }
  /// Null: it has the simulator's own.
  const WorkerTypes* user_types() const {
    return services_.classes != nullptr ? &services_.classes->of(name_) : nullptr;
  }
  const HubConfig& config() const { return config_; }
  /// For its next boot.
  void set_seeds(std::vector<std::string> endpoints) { config_.seeds = std::move(endpoints); }
  bool has_store() const { return services_.store != nullptr; }
  /// Where it keeps crash marks and votes: its `crash_file`, else the store. Null: nowhere.
  SharedStore* notes() const { return (crash_file_ ? crash_file_ : services_.store).get(); }
  /// Null: it has none.
  SimRegistryFile* registry_file() { return registry_file_.get(); }
  Duration clock_offset() const { return clock_.offset(); }
  /// Virtual time this incarnation has spent paused so far.
  Duration paused_for() const { return process_.paused_for(); }

  const SimViews::Registry& registry() const { return views_.registry(); }
  /// Of each child the last news of the hook child_running.
  const std::map<std::string, hook::ChildRunning>& told_running() const { return views_.told_running(); }
  /// This life of the node has listed the id at some time.
  bool ever_listed(const std::string& id) const { return views_.ever_listed(id); }
  const protocol::ClusterSnapshot& cluster() const { return views_.cluster(); }
  /// The current one, in lean mode too.
  const protocol::ClusterSnapshot& look() { return driver_ ? driver_->look() : cluster(); }
  const SimWorkers& workers() const { return *workers_; }
  CoreView view() const { return driver_ ? driver_->port().view() : CoreView{}; }
  HubStats stats() const { return driver_ ? driver_->stats() : HubStats{}; }
  protocol::Meters meters() { return driver_ ? driver_->loop().meters().core : protocol::Meters{}; }
  /// Ids of nodes that this node's snapshot lists as up (also suspect, joining or leaving ones), in order.
  std::vector<NodeId> believed_up() const { return views_.believed_up(); }

 private:
  SimDriver::Site site();
  protocol::Identity identity();
  void turn();
  void open_stores();
  void each_store(void (SimStore::*what)());
  std::optional<store::Notes> read_notes() const;
  void end_life(NodeLife life, SimNetwork::Detach how);

  Services services_;
  std::string name_;
  HostId host_;
  HubConfig config_;
  Rng rng_;

  NodeId id_{};
  SimProcess process_;
  SimClock clock_;
  SimLoop loop_;
  SimViews views_{};
  LoadSample load_{};
  bool stops_ = false;
  std::string why_terminated_{};               ///< of the last incarnation that its core ended
  std::shared_ptr<SimStore> store_{};          ///< of this life
  std::shared_ptr<SharedStore> crash_file_{};  ///< outlives the process
  std::shared_ptr<SimStore> open_crash_file_{};
  std::unique_ptr<SimRegistryFile> registry_file_{};
  std::shared_ptr<CurrentSubscriptions> subscriptions_{};  ///< of this incarnation
  std::unique_ptr<SimDriver> driver_{};
  std::unique_ptr<SimWorkers> workers_{};
};

}  // namespace processhub::sim
