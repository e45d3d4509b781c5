// WorkerExecutor: what the worker life cycle needs from whoever runs it: turns, timers and clocks. A hub runs
// workers on threads (core/runtime/executors), the simulator in virtual time (transport/sim/workers). Its
// functions may be called from any thread that the executor or the hub runs.
#pragma once

#include <atomic>
#include <compare>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <utility>

#include "core/base/clock.hpp"
#include "core/base/counted.hpp"
#include "core/worker/worker_thread.hpp"
#include "processhub/time.hpp"

namespace processhub {
struct WorkerClass;
}

namespace processhub::runtime {

class CallerReply;
class WorkerCell;
void intrusive_ptr_add_ref(const WorkerCell* cell);
void intrusive_ptr_release(const WorkerCell* cell);
using CellPtr = IntrusivePtr<WorkerCell>;

/// The timers that the library sets for a worker. The worker's own are counted up from 1.
enum OwnTimer : std::uint64_t {
  kStopCheck = 1ULL << 63,  ///< its shutdown_timeout has passed
  kIdleCheck,               ///< it may have been idle for passivate_after
  kStoreTimer,              ///< a reminder or a save is due; also while it is passivated
  kExclusiveCheck,          ///< an exclusive handler may have waited long
  kStopWaits,               ///< the stop of an entity may be waiting behind a handler that hangs
};

struct WorkerTimer {
  SteadyTime due{};
  std::uint64_t serial = 0;  ///< the worker
  std::uint64_t id = 0;      ///< which of its timers
  friend auto operator<=>(const WorkerTimer&, const WorkerTimer&) = default;
};

/// One thread of an executor, as the turns on it see it.
struct Runner {
  static constexpr std::uint32_t kNoLane = ~0U;

  std::uint32_t batch = 1;             ///< the most mailbox items that a turn handles
  WorkerThread::Slot* slot = nullptr;  ///< shows its turns to the watch for stuck handlers; may be null
  // For the executor alone.
  std::uint32_t lane = kNoLane;
  std::uint64_t thread = 0;
  int cpu_clock = 0;  ///< of that thread

  const std::atomic<bool>* others_wait = nullptr;      ///< for this thread; null unless it serves a host
  mutable std::shared_ptr<CallerReply> spare_reply{};  ///< its turns reuse it, so a call allocates none
};

class WorkerExecutor : public WorkerClock {
 public:
  /// Runs a WorkerTurn for the cell later, never within this call. A turn too many does no harm.
  virtual void schedule(CellPtr cell) = 0;
  /// Calls WorkerEngine::on_timer() when the timer is due, unless it is disarmed first.
  virtual void arm(const WorkerTimer& timer) = 0;
  virtual void disarm(const WorkerTimer& timer) = 0;
  /// Runs `work` later, where it may block, and then destroys it. False: there is no thread for it, and it is
  /// destroyed at once.
  virtual bool run_blocking(std::function<void()> work) = 0;
  /// Not predictable, except in the simulator.
  virtual std::uint64_t random_bits() = 0;

  // The rest concerns threads, and is optional.

  /// Like schedule() for each. It moves from them.
  virtual void schedule_all(std::span<CellPtr> cells) {
    for (auto& cell : cells) schedule(std::move(cell));
  }
  /// Like schedule(), at the end of a turn on this runner: other workers go first.
  virtual void schedule_again(CellPtr cell, const Runner&) { schedule(std::move(cell)); }
  /// The batch of a turn is done. Waits briefly while messages keep arriving; false: they have stopped.
  virtual bool let_mail_gather(const WorkerCell&, const Runner&) { return false; }
  /// The calling thread is filling the mailbox of a worker that may be queued behind this very thread.
  virtual void on_mail_piling_up() {}
  /// The runner's thread is stuck in the code of a worker that has been given up.
  virtual void abandon(const Runner&) {}
  /// The calling thread is about to run user code for the first time, and crashes are reported.
  virtual void prepare_thread() {}
  /// Around each turn on the calling thread, while the engine is profiled. Either may come without the other.
  virtual void on_turn_begin(const WorkerCell& /*cell*/) {}
  virtual void on_turn_end(const WorkerCell& /*cell*/, std::uint32_t /*messages*/) {}
  /// The class whose objects stand in for those of `real` in a host. Null: there are no hosts. Loop thread.
  virtual const WorkerClass* hosted_class(const WorkerClass& /*real*/) { return nullptr; }
};

}  // namespace processhub::runtime
