// WorkerEngine: all workers of one node. It carries out the core's orders for them and owns what they share.
// It creates no thread and reads no clock: its WorkerExecutor does, so a hub and the simulator run the same
// life cycle. Cells keep it alive, because a stuck thread may outlive its hub.
//
// Around it: admission.hpp (mail), transitions.hpp (states of a cell), worker_turn.hpp (user code).
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <thread>
#include <utility>

#include "core/worker/admission.hpp"
#include "core/worker/turn_gate.hpp"
#include "core/worker/worker_services.hpp"

namespace processhub::runtime {

class WorkerEngine final : public WorkerServices, public std::enable_shared_from_this<WorkerEngine> {
 public:
  WorkerEngine(const HubConfig& config, Options options, WorkerEvents& events,
               std::unique_ptr<WorkerExecutor> executor);

  // -- the core's effects. Loop thread.
  void start(const protocol::effect::StartWorker& start);
  void stop(std::uint64_t serial, StopReason reason, protocol::effect::Teardown teardown = {});
  void set_role(const protocol::effect::SetRole& change);
  void freeze(const protocol::effect::FreezeWorker& order);
  void cancel_freeze(std::uint64_t serial);
  void ask_to_move(std::uint64_t serial);
  void resume(const protocol::effect::ResumeWorker& resume);
  void merge(const protocol::effect::MergeState& merge);
  /// False, and the message is untouched: the worker is frozen or has ended.
  bool post(std::uint64_t serial, protocol::PostedMessage& message, EffectsLeft& left) {
    return admission_.deliver(serial, message, Path::loop, left);
  }
  void note_member(const protocol::effect::MemberOffers& member) { members_.note(member, executor_->now()); }
  void close_gates();
  void open_gates() { reschedule(gate_.open()); }
  /// Renews the workers' lease: no turn starts after `deadline`. Called in every turn of the loop.
  void set_alive_until(Time deadline) {
    loop_thread_.store(std::this_thread::get_id(), std::memory_order_relaxed);
    reschedule(gate_.set_alive_until(deadline));
  }

  // -- any thread
  /// The direct path, which bypasses the loop. False, and the message is untouched: the worker does not run
  /// here, or the gate is closed.
  bool deliver(std::uint64_t serial, protocol::PostedMessage&& message) {
    EffectsLeft none;
    return admission_.deliver(serial, message, Path::direct, none);
  }
  /// For a worker's monitor; ignored if the worker has ended.
  void child_news(std::uint64_t serial, MonitorId monitor, ChildNews news);
  void on_timer(const WorkerTimer& timer);
  FigureTable& figures() { return figures_; }
  /// What turns read, and the executor writes.
  struct Observation {
    std::atomic<Time> recent_time{};       ///< costs no clock reading, and may be 100 ms old
    std::atomic<bool> is_profiled{false};  ///< the executor wants to know of each turn
  };
  Observation& observation() { return observation_; }
  WorkerCounts counts() const { return counters_.read(); }

  // -- the end, in this order
  /// No turn begins any more, and no mail is accepted.
  void close();
  /// When the executor has stopped: ends the calls and destroys the objects, without on_stop. Returns false
  /// if a turn was between two pieces of user code; then call it again.
  bool drop_all();

  // -- for the rest of this folder, and for executors
  TurnGate& gate() { return gate_; }
  WorkerTable& table() { return table_; }
  const Admission& admission() const { return admission_; }
  bool on_loop_thread() const {
    return loop_thread_.load(std::memory_order_relaxed) == std::this_thread::get_id();
  }
  std::function<void(Result<Bytes>)> answer_to(std::uint64_t serial, std::uint64_t continuation) override;
  /// Like discard(), but a subscription also learns of its loss.
  void drop_message(const WorkerCell& cell, protocol::PostedMessage& message, const Error& why);
  CellPtr find(std::uint64_t serial) { return table_.find(serial); }

  /// Makes the cell `queued`, releases the lock, and schedules a turn.
  void queue(WorkerTable::Locked& shard, CellPtr cell) {
    cell->state = CellState::queued;
    shard.unlock();
    executor_->schedule(std::move(cell));
  }
  /// False, and `work` is untouched: the worker has ended.
  bool enqueue(const CellPtr& cell, InnerWork&& work);
  /// The same with the shard locked; it releases the lock if it schedules a turn.
  void enqueue(WorkerTable::Locked& shard, const CellPtr& cell, InnerWork&& work);

 private:
  SetupPtr setup_for(const protocol::effect::StartWorker& start, bool altered);
  void begin_altered(const CellPtr& cell, Result<ChildSpec> altered);
  void first_turn(const CellPtr& cell);
  void on_store_answered(std::uint64_t serial);
  void reschedule(TurnGate::Cells cells) {
    for (auto& cell : cells) executor_->schedule(std::move(cell));
  }
  void wake_waiting_senders();
  bool drop(const CellPtr& cell);

  Observation observation_{};
  FigureTable figures_{};
  TurnGate gate_{*executor_};
  WorkerTable table_{};
  Admission admission_;
  HashMap<const WorkerClass*, SetupPtr> setups_{};  ///< loop thread; the shared setup of each class
  std::map<const WorkerClass*, ViewType> views_{};  ///< loop thread; turns read the values
  std::atomic<std::thread::id> loop_thread_{};
};

}  // namespace processhub::runtime
