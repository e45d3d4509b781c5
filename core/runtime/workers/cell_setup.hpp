// CellSetup: what a WorkerCell is set up with. The cells of a class share one, which then never changes. A
// cell has its own if it sleeps, has a thread, or is seen by child_starting hooks. For the locks see
// worker_cell.hpp.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>

#include "core/base/counted.hpp"
#include "processhub/child.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

class WorkerEngine;

/// How the thread of a dedicated worker is told that there is something to do.
class DedicatedSignal {
 public:
  void raise();
  void close();
  /// False once closed.
  bool wait();

 private:
  std::mutex mutex_{};
  std::condition_variable changed_{};
  bool raised_ = false;
  bool closed_ = false;
};

/// Of a worker that is put away when it idles.
struct Passivation {
  std::chrono::milliseconds after{};  ///< zero: never
  std::chrono::steady_clock::time_point last_used{};
  std::chrono::steady_clock::time_point look_at{};  ///< whether it idles
  std::shared_ptr<const Bytes> state{};             ///< turn; while it is asleep
  bool due = false;     ///< it idled for so long; the next turn puts it away, if nothing came since
  bool asleep = false;  ///< its object is gone, its state kept
};

struct CellSetup : CountsOwners<CellSetup> {
  CellSetup(std::shared_ptr<WorkerEngine> of, const WorkerClass* type, const ChildSpec& kind);

  const bool has_inline_handlers;
  const bool dedicated;
  std::atomic<bool> has_thread{false};  ///< `signal` is set
  const std::shared_ptr<WorkerEngine> engine;
  const WorkerClass* const worker_class;               ///< null: unknown type
  std::unique_ptr<const Result<ChildSpec>> altered{};  ///< turn; null: its spec is as it is
  std::unique_ptr<DedicatedSignal> signal{};           ///< shard lock; set once
  Passivation passivation{};                           ///< shard lock
};

using SetupPtr = IntrusivePtr<CellSetup>;

}  // namespace processhub::runtime
