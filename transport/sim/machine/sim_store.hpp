// The store that the nodes of a simulated cluster share, and each node's way to it: with delays, lost answers
// to what was done, late repetitions, and times when a node, or nobody, reaches it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/store/queue/request_queue.hpp"
#include "core/store/referee.hpp"
#include "core/store/store.hpp"
#include "transport/sim/machine/sim_faults.hpp"
#include "transport/sim/machine/sim_rng.hpp"
#include "transport/sim/machine/sim_scheduler.hpp"

namespace processhub::sim {

struct SharedStore {
  explicit SharedStore(std::uint64_t seed) : rng(seed) {}
  bool reached_by(std::string_view node) const { return !away && !cut_off.contains(node); }

  store::Referee referee{};
  Rng rng;                   ///< its luck is its own: nodes have the same with and without a store
  std::uint64_t server = 0;  ///< counts failovers
  bool away = false;
  std::set<std::string, std::less<>> cut_off{};  ///< nodes that do not reach it
  std::map<std::string, Time> locked_until{};    ///< the rows of entities, by id
  /// As a constraint of the database does. None: it takes all.
  std::function<bool(const store::Request&)> rejects{};
  std::uint64_t batches = 0;
};

/// Of one incarnation of a node. It drives the real RequestQueue, as StoreThread does.
class SimStore final : public store::Store {
 public:
  SimStore(std::shared_ptr<SharedStore> shared, Scheduler& scheduler, const Faults& faults, NodeId self)
      : shared_(std::move(shared)), scheduler_(scheduler), faults_(faults), self_(self) {}

  void ask_any(store::Request request, Then then) override;
  Result<void> admit(store::Work work, Duration patience) override {
    return main_.gates.admit(work, patience);
  }
  store::StoreLoad load() const override { return main_.queue.load(scheduler_.now()); }
  std::string id() const override { return "simulated"; }
  bool keeps_notes() const override { return true; }
  std::uint32_t format() const override { return shared_->referee.format(); }
  void close() override { tasks_.clear(); }
  void pause() { tasks_.pause(); }
  void wake() { tasks_.resume(); }

 private:
  struct Connection {
    store::RequestQueue::Gates gates{};
    store::RequestQueue queue{gates};
    store::Batch batch{};
    Time began{};  ///< of the last attempt
    Time wake_at = kNever;
    bool is_busy = false;
  };
  void run(store::Query query, Then then);
  void wake(Connection& connection);
  void begin(Connection& connection);
  void send(Connection& connection);
  void arrive(Connection& connection);
  void finish(Connection& connection, Result<std::vector<store::Answer>> answers);
  bool is_locked(const store::Request& request);
  store::Answer judge(store::Request request);
  Duration delay() { return shared_->rng.between(Duration(10), faults_.store.delay_max); }

  std::shared_ptr<SharedStore> shared_;
  Scheduler& scheduler_;
  const Faults& faults_;
  const NodeId self_;
  Rng rng_{shared_->rng.fork()};
  ProcessTasks tasks_{scheduler_, rng_};
  Connection main_{};
  Connection leases_{};
  std::uint64_t attempts_ = 0;
};

}  // namespace processhub::sim
