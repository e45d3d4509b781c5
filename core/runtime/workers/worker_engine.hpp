// WorkerEngine: what WorkerHost is made of, shared with every thread that may outlive it. It owns the table
// of workers, admits messages, keeps the schedule and watches the threads; WorkerTurn runs the user's code.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/thread_roster.hpp"
#include "core/runtime/workers/backlog.hpp"
#include "core/runtime/workers/event_port.hpp"
#include "core/runtime/workers/stuck_watch.hpp"
#include "core/runtime/workers/turn_gate.hpp"
#include "core/runtime/workers/worker_cell.hpp"
#include "core/runtime/workers/worker_counters.hpp"
#include "core/runtime/workers/worker_host.hpp"
#include "core/runtime/workers/worker_pool.hpp"
#include "core/runtime/workers/worker_table.hpp"
#include "core/runtime/workers/worker_timers.hpp"

namespace processhub::runtime {

/// Which way a message came.
enum class Path : std::uint8_t {
  loop,    ///< Post: taken by every worker that is not gone; never waits
  direct,  ///< deliver(): only by a worker that is up and may run
};

class WorkerEngine : public std::enable_shared_from_this<WorkerEngine> {
 public:
  WorkerEngine(const HubConfig& config, NodeId self, std::shared_ptr<const WorkerTypes> types,
               WorkerEvents& events, Tap* tap, std::shared_ptr<store::Store> store,
               std::shared_ptr<const CrashSite> crash_site);

  void run();        ///< starts the threads
  void shut_down();  ///< ends everything; threads that do not return in time are left behind

  // -- WorkerHost
  void start(const protocol::effect::StartWorker& start);
  void stop(std::uint64_t serial, StopReason reason, protocol::effect::Teardown teardown);
  void set_role(const protocol::effect::SetRole& change);
  void freeze(const protocol::effect::FreezeWorker& order);
  void merge(const protocol::effect::MergeState& merge);
  void cancel_freeze(std::uint64_t serial);
  void resume(const protocol::effect::ResumeWorker& resume);
  bool deliver(std::uint64_t serial, protocol::PostedMessage& message, Path path, EffectsLeft& left);
  void close_gates();
  void open_gates() { reschedule(gate_.open()); }
  void set_alive_until(Time deadline);
  WorkerCounters& counters() { return counters_; }
  /// A worker begins with a message: shown to who watches, and logged if it has a trace.
  void note_handled(const WorkerCell& cell, const protocol::PostedMessage& message);
  WorkerHost::Load load();
  std::vector<WorkerHost::Stuck> stuck() const;

  // -- cells
  NodeId self() const { return self_; }
  const std::string& hub_id() const { return hub_id_; }
  WorkerTimers& timers() { return timers_; }
  EventPort& port() { return port_; }
  CellPtr find(std::uint64_t serial) { return table_.find(serial); }
  void enqueue(const CellPtr& cell, InnerWork work);
  /// The store has something for a durable worker, which gets a turn.
  void wake(std::uint64_t serial);

  // -- turns
  const CrashSite* crash_site() const { return crash_site_.get(); }
  TurnGate& gate() { return gate_; }
  std::uint32_t turn_batch() const { return limits_.turn_batch; }
  bool closing() const { return closing_.load(std::memory_order_relaxed); }
  /// Makes the worker this thread's, with its mailbox as the batch; false if it is not its turn.
  bool claim(const CellPtr& cell, const Runner& runner);
  /// The same without asking the gate: no user code but the destructor will run.
  bool claim_for_end(const CellPtr& cell, const Runner& runner);
  /// In a turn whose batch is done: waits some microseconds while messages keep coming, unless another worker
  /// needs the thread. False: they stopped coming.
  bool let_mail_gather(const WorkerCell& cell, const Runner& runner);
  /// In a turn whose batch is done: the next one, if something came meanwhile. `used` are emptied items.
  bool take_more(WorkerCell& cell, MailQueue& used);
  /// The end of a turn: idle, or scheduled again if something waits.
  void release(const CellPtr& cell, MailQueue used);
  void mark_up(WorkerCell& cell);
  // Passivation (worker_idle.cpp).
  /// It idled for its time, says the timer; asked once for each time.
  bool may_sleep(WorkerCell& cell);
  void mark_asleep(WorkerCell& cell);
  void mark_awake(WorkerCell& cell);
  /// A worker that is only prepared waits from now on; false: it is to stop.
  bool park_prepared(WorkerCell& cell);
  /// True if its state is wanted.
  bool begin_saving(WorkerCell& cell);
  /// The end of a freeze; false: the worker goes on.
  bool answer_freeze(WorkerCell& cell, protocol::event::WorkerFrozen frozen);
  /// An inline handler took `took`; true if that was once too slow, and this worker's messages queue from now
  /// on.
  bool judge_inline(WorkerCell& cell, Duration took);
  /// on_stop begins: it has the shutdown_timeout from now on.
  void arm_stop_deadline(WorkerCell& cell);
  /// Takes the worker out of the table and tells what it did not handle, after what is to be handled `again`.
  void announce_down(WorkerCell& cell, Ending ending, std::vector<protocol::PostedMessage> again);
  void report(protocol::LogLevel level, std::string text);
  /// Answers a message that no handler will see, or counts and tells it.
  void discard(const WorkerCell& cell, protocol::PostedMessage& message, Error why);

 private:
  enum class MailboxPolicy : std::uint8_t { reject, drop_oldest, block };
  /// As the options of the same names say.
  struct Limits {
    explicit Limits(const HubConfig& config);
    std::uint64_t max_state;
    std::uint32_t mailbox_limit;
    std::uint64_t mailbox_bytes;
    MailboxPolicy policy;
    Error full;  ///< worded once: a flood meets it for each message
    std::uint32_t turn_batch;
    std::chrono::microseconds inline_limit;
    std::chrono::microseconds shutdown_timeout;
  };
  using Lock = std::unique_lock<SpinLock>;
  using Shard = WorkerTable::Shard;

  // Admission.
  bool admits(const WorkerCell& cell, Path path) const;
  bool full(const WorkerCell& cell, const protocol::PostedMessage& message) const;
  bool half_full(const MailQueue& queue) const;
  bool may_wait(const WorkerCell& cell, Path path) const;
  void admit(Lock& lock, Shard& shard, const CellPtr& cell, protocol::PostedMessage& message,
             EffectsLeft& left);
  const HandlerEntry* inline_handler(const WorkerCell& cell, const protocol::PostedMessage& message) const;
  std::unique_ptr<MailItem> drop_oldest(WorkerCell& cell);

  // Schedule.
  SetupPtr setup_for(const protocol::effect::StartWorker& start, bool altered);
  void begin(const CellPtr& cell, Result<ChildSpec> altered);
  void first_turn(const CellPtr& cell);
  void schedule(CellPtr cell);
  void reschedule(TurnGate::Cells cells);

  void take_over(Shard& shard, WorkerCell& cell, const Runner& runner) const;
  void load_batch(WorkerCell& cell) const;
  std::vector<protocol::PostedMessage> remove(WorkerCell& cell);

  // Threads.
  void spawn_pool_thread(std::uint32_t run_queue);
  void replace_pool_thread(std::uint32_t run_queue);
  bool spawn_missing_threads();
  void run_pool_thread(std::uint32_t run_queue, ThreadRoster::Id thread);
  bool hand_to_own_thread(const CellPtr& cell, const Runner& runner);
  void run_dedicated_thread(const CellPtr& cell, ThreadRoster::Id thread);

  // Watch (timer thread), and the end.
  void on_due(const WorkerTimers::Entry& entry);
  void check_stop(std::uint64_t serial);
  void check_idle(const WorkerTimers::Entry& entry);
  void look_again_at(WorkerCell& cell, std::chrono::steady_clock::time_point when);
  bool give_up(Lock& lock, const CellPtr& cell, const std::string& why);
  void announce_given_up(WorkerCell& cell, const std::string& why, bool guest);
  WorkerTimers::Clock::duration watch(WorkerTimers::Clock::time_point now);
  bool watch_lane(std::uint32_t index, WorkerTimers::Clock::time_point now);
  void follow_wall_clock();
  void find_stuck(WorkerTimers::Clock::time_point now);
  void look_at_mailboxes();
  void release_waiting_senders();
  void leave_stuck_behind();
  void drop_everything();
  void drop(const CellPtr& cell);

  const NodeId self_;
  const std::string hub_id_;
  const std::shared_ptr<const WorkerTypes> types_;
  const std::shared_ptr<store::Store> store_;  ///< null: there are no durable children
  const std::shared_ptr<const CrashSite> crash_site_;
  const Limits limits_;

  EventPort port_;
  WorkerCounters counters_{};
  TurnGate gate_{};
  WorkerTable table_{};
  HashMap<const WorkerClass*, SetupPtr> setups_{};  ///< loop thread; the newest shared one
  WorkerPool pool_;
  WorkerTimers timers_{};
  ThreadRoster roster_{};
  std::atomic<bool> closing_{false};
  std::atomic<std::thread::id> loop_thread_{};

  /// What the watcher saw of a run queue last time.
  struct LaneWatch {
    std::shared_ptr<WorkerThread>
        owner{};  ///< null: its thread was replaced, and the next one has yet to start
    WorkerThread::Call call{};
    WorkerTimers::Clock::time_point since{};
  };
  /// The timer thread's, which looks after turns and mailboxes.
  struct Watch {
    std::vector<LaneWatch> lanes{};
    StuckWatch handlers;
    Backlog backlog{};
    WorkerTimers::Clock::time_point handlers_due{};
    WorkerTimers::Clock::time_point mailboxes_due{};
    /// Of the wall clock over the steady one, since the store timers last fired.
    std::optional<std::chrono::nanoseconds> least_wall_lead{};
  };
  Watch watch_;
  std::atomic<std::uint32_t> replaced_threads_{0};  ///< written by the timer thread
  mutable std::mutex found_mutex_{};
  std::pair<Duration, std::string> behind_{};  ///< how long, and the id; with the mutex
  std::vector<WorkerHost::Stuck> stuck_{};     ///< with the mutex
  std::uint32_t stuck_threads_ = 0;            ///< also those whose worker has been replaced
  Tap* const tap_;                             ///< may be null; only while the hub lives
};

}  // namespace processhub::runtime
