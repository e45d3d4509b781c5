// WorkerObject: the instance of a user's class behind a child: how it is constructed, saved, passivated and
// destroyed. It is the second of the three layers of a WorkerCell. Turns of the worker only.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "core/worker/cell_context.hpp"
#include "processhub/child.hpp"
#include "processhub/ids.hpp"
#include "processhub/worker.hpp"

namespace processhub {

// The object behind a child, as the executor and the simulator make it.

/// `worker_class`: null if the type is unknown on `node`. Throws what the user's code throws, and when the
/// class is missing or does not fit the spec.
std::unique_ptr<Worker> make_worker(const ChildSpec& spec, const WorkerClass* worker_class, NodeId node);

/// Stands in for a class that cannot read the state of a child which has nowhere else to go. It keeps the
/// state, hands it over like any other, and refuses all messages.
std::shared_ptr<const WorkerClass> state_keeper();

}  // namespace processhub

namespace processhub::runtime {

class WorkerObject : public CellContext {
 public:
  using CellContext::CellContext;

  /// Null: unknown type.
  const WorkerClass* worker_class() const { return setup().worker_class; }
  bool constructed() const { return worker_ != nullptr; }
  Worker& worker() { return *worker_; }
  /// Null: there is no object, or it is not in a host.
  HostedObject* hosted_object() const {
    return setup().hosted ? static_cast<HostedObject*>(worker_.get()) : nullptr;
  }

  // -- user code: each may throw whatever the user throws
  /// Builds the object and loads `state`; if that is null, the state from the store. `state_refused`: its
  /// class could not read the state.
  void construct(std::shared_ptr<const Bytes> state, bool& state_refused);
  /// Its on_start. Coroutines that are spawned there count as endless, like timers.
  void start(StartReason reason);
  /// Runs code of its class that no message has caused: on_start, on_stop.
  void run(const std::function<void()>& code);
  void take_role(const RoleChange& change);
  void merge(const Bytes& state, std::uint64_t revision);
  /// Recreates the object of a passive durable worker from a newer record.
  void catch_up();
  /// Destroys the object. The next construct() loads `state`.
  void passivate(Bytes state);
  /// Destroys the object, with its timers and continuations.
  void destroy();
  /// Destroys an earlier object that was pinned when it ended; see CellLink.
  static void destroy_late(std::unique_ptr<Worker> object) { end_tasks(*object); }

  /// For people, with whole tables. A passivated worker's has no names of fields. It does not throw.
  Result<Bytes> state_to_show();

  /// A move has waited in vain: the next one does not wait for the coroutines that are spawned by now.
  void stop_awaiting_spawned();

  // -- a durable worker
  void make_durable(const protocol::effect::StartWorker& start, std::function<void()> wake);
  bool recovered() const override { return durable_ && durable_->recovered(); }
  std::string call_id() const override {
    return durable_ && !is_anonymous(running_code.handler) ? durable_->call_id() : std::string();
  }
  bool when_saved(const std::function<void()>& then) override;
  void remind_raw(std::string_view name, std::chrono::system_clock::time_point when, std::string_view message,
                  Bytes body) override;
  void forget_reminder(std::string_view name) override;
  void send_raw(std::string_view to, std::string_view message, Bytes body, SendOptions options) override;
  void send_for_answer_raw(std::string_view to, std::string_view message, Bytes body,
                           std::string_view label) override;
  /// Makes the next save write its view. User code; if that fails, the worker goes on with its old row.
  Result<void> rebuild_view();
  /// Its state as the store keeps it.
  Bytes record();
  /// At the end of a turn: saves what has changed, and arms the timer of the next reminder or save.
  void save_record();
  void on_store_timer();
  /// Recreating the object would lose something besides handlers.
  bool has_work_in_memory() const {
    return has_background_work() || has_open_call() || durable_->has_subscribed;
  }
  bool may_begin(const HandlerRun& run) { return durable_->may_begin(run, has_work_in_memory()); }
  std::size_t coroutines() const { return tasks() != nullptr ? tasks()->size() : 0; }
  /// Sets the existing object back to an earlier record(). User code; it also throws if that is impossible.
  void restore(const Bytes& state);
  /// The last code of the activation. `reason`: none if on_stop is left out.
  void run_last(protocol::WorkerExit exit, std::optional<StopReason> reason);

 protected:
  std::unique_ptr<Worker> release_object() { return std::move(worker_); }
  bool expects_answers() const {
    if (const auto* hosted = hosted_object(); hosted != nullptr && hosted->is_waiting()) return true;
    return has_open_call() || (tasks() != nullptr && !tasks()->only_background());
  }
  /// A timer, a monitor, a handle or a coroutine would be lost with the object.
  bool has_background_work() const {
    if (const auto* hosted = hosted_object(); hosted != nullptr && hosted->has_background_work()) return true;
    return has_callbacks() || (tasks() != nullptr && tasks()->size() != 0);
  }

 private:
  processhub::detail::TaskSet* tasks() const { return worker_ ? tasks_of(*worker_) : nullptr; }
  processhub::detail::TableStorage* stored_tables() const;
  void wake_by(SteadyTime due);
  void disarm_store_timer();
  void drop_object();

  std::unique_ptr<Worker> worker_{};
};

}  // namespace processhub::runtime
