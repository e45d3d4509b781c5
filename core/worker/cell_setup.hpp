// CellSetup: what a WorkerCell is set up with. The cells of a class share one, which then never changes. A
// cell has its own if it can be passivated, has a thread or a host, or is seen by child_starting hooks. For
// the locks see worker_cell.hpp.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "core/api/views.hpp"
#include "core/worker/hosted_object.hpp"
#include "core/worker/worker_services.hpp"
#include "processhub/child.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

class TypeFigures;
class WorkerEngine;

/// How an executor reaches the thread of a worker that does not run on the pool.
class ExecutorData {
 public:
  virtual ~ExecutorData() = default;
  virtual void schedule(CellPtr cell) = 0;
  /// In a turn that is about to construct the object. False: not yet, and the executor schedules it again.
  virtual bool admits_object(const CellPtr& /*cell*/) { return true; }
  /// The hub ends.
  virtual void close() {}
};

struct Passivation {
  std::chrono::milliseconds after{};  ///< zero: never
  SteadyTime last_used{};
  SteadyTime check_at{};                 ///< of the idle timer that counts; earlier ones are ignored
  std::shared_ptr<const Bytes> state{};  ///< turn; while it is passivated
  bool due = false;                      ///< the next turn passivates it, unless mail has arrived
  bool passivated = false;               ///< its object is gone, its state is kept
};

struct CellSetup : CountsOwners<CellSetup> {
  CellSetup(std::shared_ptr<WorkerEngine> of, WorkerServices& shared, const WorkerClass* type,
            const ChildSpec& kind, bool in_host)
      : has_inline_handlers(type != nullptr &&
                            std::ranges::any_of(type->handlers, &HandlerEntry::run_inline)),
        dedicated(kind.executor == Executor::dedicated && !in_host),
        hosted(in_host),
        entity(kind.entity),
        engine(std::move(of)),
        services(shared),
        worker_class(type),
        passivation{kind.passivate_after.value_or(std::chrono::milliseconds(0))} {}

  const bool has_inline_handlers;
  const bool dedicated;
  const bool hosted;  ///< its object is a HostedObject
  const bool entity;
  bool all_exclusive = false;               ///< set before its first turn
  std::atomic<bool> has_thread{false};      ///< `executor_data` is set, and the thread runs
  std::atomic<bool> has_sent_ahead{false};  ///< its turn holds messages that its host may have begun
  const std::shared_ptr<WorkerEngine> engine;
  WorkerServices& services;               ///< of that engine
  const WorkerClass* const worker_class;  ///< null: unknown type
  TypeFigures* figures = nullptr;         ///< set before its first turn; null: unknown type
  const ViewType* view = nullptr;         ///< set before its first turn; null: its class has none
  std::unique_ptr<const Result<ChildSpec>> altered{};  ///< turn; by child_starting hooks; null: unaltered
  std::unique_ptr<ExecutorData> executor_data{};       ///< shard lock; set once
  std::optional<HostLoss> host_loss{};                 ///< turn; once its host has died
  Passivation passivation;                             ///< shard lock
};

using SetupPtr = IntrusivePtr<CellSetup>;

}  // namespace processhub::runtime
