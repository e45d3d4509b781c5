// WorkerPool: the run queues of the pooled workers. It decides which thread runs which worker next; it runs
// nothing itself.
//
// Each pool thread owns a run queue. A worker made runnable by a pool thread goes to that thread's:
// first into the `next` seat, which only the owner takes (two workers that talk to each other stay on one
// core), then into the run queue, from which idle threads steal. Everybody else pushes to one shared queue. A
// thread that finds nothing looks again for a few microseconds and then sleeps.
//
// Busy workers (see BusyMark) wait in a second line of each run queue. After the turn of a busy worker, the
// other workers go first for as long as that turn took. So neither kind can starve the other.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/worker/executor.hpp"

namespace processhub::runtime {

class WorkerPool {
 public:
  class RunQueue {
    friend class WorkerPool;
    Mutex mutex_{};
    CellPtr next_ PH_GUARDED_BY(mutex_){};
    std::deque<CellPtr> queue_ PH_GUARDED_BY(mutex_){};
    std::deque<CellPtr> busy_ PH_GUARDED_BY(mutex_){};
    std::atomic<std::uint64_t> owner_{
        0};  // counts adoptions: a thread that was replaced is no owner any more
    std::uint32_t seat_uses_ PH_GUARDED_BY(mutex_) = 0;
    std::atomic<std::uint32_t> waiting_{0};
    std::atomic<std::uint32_t> busy_waiting_{0};
    std::atomic<bool> looking_{false};  ///< its owner looks for work: what is pushed now it will see
  };

  explicit WorkerPool(std::uint32_t threads);

  std::uint32_t threads() const { return static_cast<std::uint32_t>(run_queues_.size()); }
  RunQueue& run_queue(std::uint32_t index) { return *run_queues_[index]; }

  /// Binds the calling thread to the run queue, in place of any earlier owner.
  void adopt(RunQueue& run_queue);
  /// The next worker for the run queue's owner; waits. Null once the pool is closed, or another thread has
  /// adopted the run queue.
  CellPtr take(RunQueue& run_queue);
  /// Any thread.
  void push(CellPtr cell);
  /// Moves them to the shared queue. Any thread.
  void push_shared(std::span<CellPtr> cells);
  /// Like push(), for a busy worker.
  void push_busy(CellPtr cell);
  /// Behind the workers that wait at this run queue: a worker whose turn has left work. The run queue's
  /// owner.
  void push_last(RunQueue& run_queue, CellPtr cell);
  /// Makes what the run queue's owner would run next available to the other threads: the owner is busy with
  /// something long.
  void rescue(RunQueue& run_queue);
  /// The same for the calling thread, if it owns a run queue.
  void rescue_own();
  /// A worker waits that the run queue's owner could take.
  bool has_work_for(RunQueue& run_queue);
  void close();
  void clear();  ///< forgets what waits; after close(), when the threads are gone

 private:
  bool push_own(CellPtr& cell);
  CellPtr find(RunQueue& run_queue);
  CellPtr search(RunQueue& run_queue);
  CellPtr take_own(RunQueue& run_queue);
  CellPtr take_shared(RunQueue& run_queue);
  CellPtr steal(RunQueue& thief);
  CellPtr take_busy(RunQueue& run_queue);
  bool is_time_for_busy(const RunQueue& run_queue) const;
  bool is_time_for_shared() const;
  void sleep();
  bool anything_waits();
  bool looks_busy() const;
  bool somebody_looks() const;
  void wake_one();
  void share_surplus() {
    if (looks_busy()) wake_one();
  }

  std::vector<std::unique_ptr<RunQueue>> run_queues_{};
  Mutex shared_mutex_{};
  std::deque<CellPtr> shared_ PH_GUARDED_BY(shared_mutex_){};
  std::atomic<std::uint32_t> shared_waiting_{0};

  Mutex sleep_mutex_{};
  std::condition_variable wake_{};
  std::atomic<std::uint32_t> idle_{0};
  std::atomic<std::uint32_t> wakeups_{0};  ///< changed only under sleep_mutex_
  std::atomic<bool> closed_{false};
};

}  // namespace processhub::runtime
