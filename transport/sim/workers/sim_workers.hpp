// SimWorkers: the workers of one incarnation of a simulated node. It connects the library's WorkerEngine, on
// a SimExecutor, to the simulated node, and logs every activation for the checkers.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/node/worker_relay.hpp"
#include "core/protocol/published.hpp"
#include "core/store/referee.hpp"
#include "transport/sim/workers/sim_executor.hpp"
#include "transport/sim/workers/worker_log.hpp"

namespace processhub::sim {

/// Tokens of the requests of workers carry this bit: they are no operations of the user.
inline constexpr protocol::Token kWorkerRequest = 1ULL << 62;

/// The classes of a user of the test kit, shared by all nodes of a cluster.
struct UserClasses {
  WorkerTypes types{};
  std::map<std::string, WorkerTypes, std::less<>> types_of{};  ///< of nodes that have their own
  bool rebuild = false;                                        ///< see SimExecutor::Options

  const WorkerTypes& of(std::string_view node) const {
    const auto own = types_of.find(node);
    return own == types_of.end() ? types : own->second;
  }
};

/// What a node's registry and cluster view show, for its workers.
class NodeReader {
 public:
  virtual ~NodeReader() = default;
  virtual std::optional<ChildInfo> lookup(const std::string& id) const = 0;
  /// Those that fit, sorted by id.
  virtual std::vector<ChildInfo> list(
      const std::function<bool(const protocol::ChildRecord&)>& fits) const = 0;
  std::vector<ChildInfo> children_of(std::string_view parent) const {
    return list([&](const protocol::ChildRecord& r) { return r.spec->spec.kind->parent == parent; });
  }
  virtual const protocol::ClusterSnapshot& cluster() const = 0;
};

/// What a node gives its workers.
struct WorkerSite {
  Scheduler& scheduler;
  Rng rng;
  const Faults& faults;
  const HubConfig& config;
  NodeId self{};
  WorkerLog& log;
  runtime::NodeIngress& node;  ///< not used after kill()
  std::function<Time()> clock{};
  const NodeReader* reader = nullptr;     ///< outlives them
  std::shared_ptr<store::Store> store{};  ///< null: the cluster has none
  const UserClasses* classes = nullptr;   ///< null: those of test_workers.hpp
  std::function<void(protocol::LogLevel, std::string)> report{};
  std::shared_ptr<const CurrentSubscriptions> subscriptions{};
};

class SimWorkers final : private runtime::WorkerRelay, private runtime::HubPort {
 public:
  explicit SimWorkers(WorkerSite site);
  ~SimWorkers() override { kill(); }
  SimWorkers(const SimWorkers&) = delete;
  SimWorkers& operator=(const SimWorkers&) = delete;

  runtime::WorkerEngine& engine() const { return *engine_; }
  /// Logs or disturbs what the loop is about to do.
  void before_effect(protocol::Effect& effect);
  void after_effect(const protocol::Effect& effect);
  /// The registry shows a change of this child.
  void child_changed(const std::string& id) {
    if (watch_.any()) watch_.changed(id);
  }

  // -- the process
  void pause() { executor_->tasks().pause(); }
  void wake() { executor_->tasks().resume(); }
  /// The process is gone; nothing is reported.
  void kill();

  // -- for checkers
  /// Threads of the process may deliver to it directly.
  bool takes(std::uint64_t serial) const;
  bool gates_open() const { return gates_open_; }
  /// Workers that exist: starting, up or stopping.
  std::size_t count() const { return workers_.size(); }
  /// Calls visit(activation, is_up) for each, in order of serial.
  void each(const std::function<void(const Activation&, bool)>& visit) const;
  /// The user's object; null if there is none.
  Worker* instance(std::uint64_t serial) const;
  /// Describes a worker whose view() differs from its row although its state is saved; empty: there is none.
  std::string wrong_view(const store::Referee& store) const;
  std::uint64_t dead_letters() const { return engine_->counts().dead_letters; }

 private:
  struct Entry {
    std::size_t activation = 0;  ///< in the log
    runtime::CellPtr cell{};
  };

  runtime::WorkerEngine::Options engine_options();
  void before_handler(const runtime::WorkerCell& cell, const protocol::PostedMessage& message);
  void before_start(protocol::effect::StartWorker& start);
  const Entry* find(std::uint64_t serial) const;
  void copy_for_later(const protocol::effect::Post& post);
  Activation& log_of(std::uint64_t serial) { return site_.log.activations[workers_.at(serial).activation]; }

  // -- WorkerEvents
  void on_event(protocol::Event&& event) override;
  runtime::HubPort& hub() override { return *this; }
  runtime::ChildWatch& watch() override { return watch_; }
  void on_dead_letter(std::string_view, std::string_view, std::string_view) override {}
  void on_report(protocol::LogLevel level, std::string text) override {
    if (site_.report) site_.report(level, std::move(text));
  }

  // -- HubPort
  Result<void> submit(request::Any request, runtime::Answer answer) override;
  std::optional<ChildInfo> lookup(std::string_view id) const override {
    return site_.reader->lookup(std::string(id));
  }
  std::vector<ChildInfo> list(Scope scope) const override;
  std::vector<ChildInfo> by_tag(std::string_view tag) const override;
  std::vector<ChildInfo> by_metadata(const Metadata& wanted) const override;
  std::vector<ChildInfo> children_of(std::string_view parent) const override {
    return site_.reader->children_of(parent);
  }
  std::vector<NodeInfo> nodes(bool include_local, bool include_down) const override;
  HubStatus status() const override;

  WorkerSite site_;
  runtime::ChildWatch watch_;
  SimExecutor* executor_ = nullptr;  ///< the engine's
  std::shared_ptr<runtime::WorkerEngine> engine_{};
  std::map<std::uint64_t, Entry> workers_{};  ///< by serial
  protocol::Token last_token_ = kWorkerRequest;
  bool gates_open_ = true;
};

}  // namespace processhub::sim
