// Worker, the base of every worker class.
//
// Life of a worker: constructor(args) -> [load_state] -> on_start(reason) -> messages, timers, continuations
// -> on_stop(reason). One worker is never on two threads at once; everything it is called with happens in
// turns. ctx() is valid from load_state on, and only on the worker's own turns. An exception that escapes is
// a crash: the supervisor decides what follows.
#pragma once

#include <memory>
#include <utility>

#include "processhub/child.hpp"
#include "processhub/payload.hpp"
#include "processhub/task.hpp"

namespace processhub {

class WorkerContext;

namespace detail {
struct TaskAccess;
struct StateAccess;

[[noreturn]] PROCESSHUB_API void throw_without_context();

/// A state that came from a newer class: all of it, and what this one understood.
struct NewerState {
  Bytes all{};
  Bytes understood{};
  bool is_named = false;
  std::unique_ptr<const Bytes> borrowed{};  ///< what string_views in the state point into
};
}  // namespace detail

/// The base of every worker class.
class PROCESSHUB_API Worker {
 public:
  Worker() = default;
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;
  virtual ~Worker() = default;

  virtual void on_start(StartReason) {}
  /// The last turn. Has the child's shutdown_timeout; its id is reported if it takes longer.
  virtual void on_stop(StopReason) {}
  /// The role changed after the start.
  virtual void on_role(Role) {}
  /// False defers a planned move, for up to max_move_delay. Asked a few times a second while a move waits.
  virtual bool may_move() const { return true; }

 protected:
  /// There from load_state and on_start on; in the constructor it throws std::logic_error.
  WorkerContext& ctx() const {
    if (context_ == nullptr) detail::throw_without_context();
    return *context_;
  }
  /// Runs a coroutine that answers no message: at once, up to its first wait. What it throws is a crash.
  void spawn(Task<> task) {
    const auto root = detail::run_task(tasks(), std::move(task));
    root.place->origin = detail::TaskOrigin::spawned;
    root.place->handle.resume();
  }
  /// The same for a lambda that returns a Task. Its captures live until that Task has ended.
  template <detail::ReturnsTask F>
  void spawn(F function) {
    spawn(detail::task_of_call(std::move(function)));
  }

 private:
  friend class WorkerContext;
  friend class WorkerTypes;
  friend struct detail::TaskAccess;
  friend struct detail::StateAccess;
  detail::TaskSet& tasks() {
    if (!tasks_) tasks_ = std::make_unique<detail::TaskSet>();
    return *tasks_;
  }
  WorkerContext* context_ = nullptr;
  std::unique_ptr<detail::TaskSet> tasks_{};  // made for the first
  std::unique_ptr<detail::NewerState> newer_{};
  detail::KeptBytes args_{};  ///< what string_views in its Args point into
};

}  // namespace processhub
