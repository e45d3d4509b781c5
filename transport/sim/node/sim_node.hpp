// One simulated node: a second driver of HubCore beside the real loop. It survives its core: a crashed node
// can be started again at the same address as a new incarnation.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/protocol/messaging/direct_calls.hpp"
#include "transport/sim/machine/sim_network.hpp"
#include "transport/sim/machine/sim_store.hpp"
#include "transport/sim/node/core_port.hpp"
#include "transport/sim/node/sim_client.hpp"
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
  /// The user's events; ignored unless the node lives.
  void submit(protocol::Event event);
  /// As a thread of the program does it: straight into the mailbox of a worker of this node, unless something
  /// may still have to come before.
  void cast(protocol::event::CastChild cast);
  /// The same, if the child is a durable one.
  void call(protocol::event::CallChild call);

  const std::string& name() const { return name_; }
  HostId host() const { return host_; }
  NodeId id() const { return id_; }
  NodeLife life() const { return process_.life(); }
  bool running() const { return process_.running(); }
  const std::string& why_terminated() const { return process_.why_terminated(); }
  /// Null: it has the simulator's own.
  const WorkerTypes* user_types() const {
    return services_.classes != nullptr ? &services_.classes->of(name_) : nullptr;
  }
  const HubConfig& config() const { return config_; }
  /// Where it keeps crash marks and votes: its `crash_file`, else the store. Null: nowhere.
  SharedStore* notes() const { return (crash_file_ ? crash_file_ : services_.store).get(); }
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
  const protocol::ClusterSnapshot& look();
  const SimWorkers& workers() const { return *workers_; }
  CoreView view() const { return core_ ? core_->view() : CoreView{}; }
  HubStats stats() const { return core_ ? core_->stats() : HubStats{}; }
  protocol::Meters meters() { return core_ ? core_->meters() : protocol::Meters{}; }
  /// Ids of nodes that this node's snapshot lists as up (also suspect, joining or leaving ones), in order.
  std::vector<NodeId> believed_up() const { return views_.believed_up(); }

 private:
  /// Only the answers for workers concern this class.
  template <class Complete>
  void complete(Complete& e) {
    workers_->complete(e.token, std::move(e.result));
  }
  void deliver(protocol::Event event) {
    if (!write_into_batch(event)) loop_.deliver(std::move(event));
  }
  std::uint64_t direct_target(const std::string& id) const;
  void post(std::uint64_t serial, const std::string& id, protocol::PostedMessage message);
  bool write_into_batch(protocol::Event& event);
  void from_worker(protocol::Event event);
  void step(protocol::Event event);
  void turn();
  void take_changes();
  void open_stores();
  void each_store(void (SimStore::*what)());
  std::optional<store::Notes> read_notes() const;
  void perform();
  void end_life(NodeLife life, SimNetwork::Detach how);

  void carry_out(protocol::effect::Connect& e) { services_.network.connect(host_, e.link, e.endpoint); }
  void carry_out(protocol::effect::Disconnect& e) { services_.network.disconnect(host_, e.link); }
  void carry_out(protocol::effect::Subscribe& e) { services_.network.subscribe(host_, e.endpoint); }
  void carry_out(protocol::effect::Unsubscribe& e) { services_.network.unsubscribe(host_, e.endpoint); }
  void carry_out(protocol::effect::SendLink& e) {
    services_.network.send_link(host_, e.link, std::move(e.frame));
  }
  void carry_out(protocol::effect::SendRoute& e) {
    services_.network.send_route(host_, e.route, std::move(e.frame));
  }
  void carry_out(protocol::effect::Publish& e) { services_.network.publish(host_, std::move(e.frame)); }
  void carry_out(protocol::effect::StartWorker& e) { workers_->start(e); }
  void carry_out(protocol::effect::StopWorker& e) { workers_->stop(e); }
  void carry_out(protocol::effect::SetRole& e) { workers_->set_role(e); }
  void carry_out(protocol::effect::FreezeWorker& e) { workers_->engine().freeze(e); }
  void carry_out(protocol::effect::AskToMove& e) { workers_->ask_to_move(e.serial); }
  void carry_out(protocol::effect::CancelFreeze& e) { workers_->cancel_freeze(e.serial); }
  void carry_out(protocol::effect::MergeState& e) { workers_->engine().merge(e); }
  void carry_out(protocol::effect::ResumeWorker& e) { workers_->resume(e); }
  void carry_out(protocol::effect::Post& e) { workers_->post(std::move(e)); }
  void carry_out(protocol::effect::PostMessages& e);
  void carry_out(protocol::effect::DirectWay& e) {
    if (e.open)
      closed_.erase(e.id);
    else
      closed_.insert(e.id);
  }
  void carry_out(protocol::effect::CloseGates&) { workers_->set_gates_open(false); }
  void carry_out(protocol::effect::OpenGates&) { workers_->set_gates_open(true); }
  void carry_out(protocol::effect::MemberOffers& e) { workers_->engine().note_member(e); }
  void carry_out(protocol::effect::Discard&) {}
  void carry_out(protocol::effect::MeasureLoad&) { deliver(protocol::event::LoadMeasured{load_}); }
  void carry_out(protocol::effect::AskStore& e) {
    auto request = e.request;
    auto& to = open_crash_file_ && store::is_about_notes(request) ? *open_crash_file_ : *store_;
    to.ask(std::move(e.request), [this, request = std::move(request)](store::Answer answer) {
      deliver(protocol::event::StoreAnswered{request, std::move(answer)});
    });
  }
  void carry_out(protocol::effect::AdminQuery& e) {
    const bool knows = e.verb == "nodes";
    deliver(protocol::event::AdminAnswered{e.client, e.request, std::uint8_t(knows ? 0 : 1),
                                           knows ? members_for_client(look()) : Bytes()});
  }
  void carry_out(protocol::effect::Terminate& e) { process_.must_end(e.why); }
  void carry_out(protocol::effect::CompleteVoid& e) {
    process_.answered(e.token);
    complete(e);
  }
  void carry_out(protocol::effect::CompleteStart& e) { complete(e); }
  void carry_out(protocol::effect::CompleteStop& e) { complete(e); }
  void carry_out(protocol::effect::CompleteCall& e) { e.answer->finish(e.result, true); }
  void carry_out(protocol::effect::CompleteCalls& e) {
    e.each([](const CallAnswer& answer, Result<Bytes>& result) { answer->finish(result, true); });
  }
  void carry_out(protocol::effect::CompleteLock& e) { complete(e); }
  void carry_out(protocol::effect::RunHook&) {}
  void carry_out(protocol::effect::ChildrenArrived&) {}
  void carry_out(protocol::effect::UserEvent&) {}
  void carry_out(protocol::effect::TopicDelivery&) {}
  void carry_out(protocol::effect::Log&) {}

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
  std::set<std::string> closed_{};  ///< ids that casts reach by the core only
  protocol::Effects effects_{};
  std::shared_ptr<SimStore> store_{};          ///< of this life
  std::shared_ptr<SharedStore> crash_file_{};  ///< outlives the process
  std::shared_ptr<SimStore> open_crash_file_{};
  std::unique_ptr<CorePort> core_{};
  std::unique_ptr<SimWorkers> workers_{};
};

}  // namespace processhub::sim
