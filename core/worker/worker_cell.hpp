// WorkerCell: one activation of a child on this node. It adds its place in the schedule, and its Activity
// while it has one, to WorkerObject and CellContext. Who may touch what:
//   "shard lock"  the lock of the worker's shard in WorkerTable
//   "turn"        only the thread that made the state `running`
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "core/base/pooled.hpp"
#include "core/worker/activity.hpp"
#include "core/worker/busy_mark.hpp"
#include "core/worker/worker_object.hpp"

namespace processhub::runtime {

enum class CellState : std::uint8_t {
  queued,   ///< in a run queue or parked at the gate
  running,  ///< a thread has it
  idle,     ///< nothing to do
  frozen,   ///< takes nothing before it is resumed: its state was saved, or it is only prepared
  gone,     ///< over
};

/// What the core asked for, until it is done or cancelled.
enum class Freeze : std::uint8_t { no, with_state, without_state };
/// When the worker's may_move() is called.
enum class MoveQuestion : std::uint8_t { none, now, before_the_freeze };
struct FreezeOrder {
  std::atomic<Freeze> how{Freeze::no};
  std::atomic<bool> hold{false};       ///< takes no messages while it waits to be frozen
  std::atomic<bool> is_forced{false};  ///< the freeze does not wait for what is open
  std::atomic<bool> was_cancelled{false};
  std::atomic<MoveQuestion> question{MoveQuestion::none};
};

/// How far its start has come.
struct StartProgress {
  bool only_prepared = false;  ///< on_start waits for resume
  bool up = false;             ///< on_start has returned
  bool state_refused = false;  ///< turn; its class could not read it
};

/// Whether the inline handlers of a worker keep to their time. One overrun may be the scheduler's doing, for
/// the clock also runs while the thread is preempted; two that are close together, or one far beyond the
/// limit, are the handler's.
class InlineRecord {
 public:
  bool allowed() const { return allowed_; }
  void ran_in_time() { since_overrun_ += since_overrun_ < kClose ? 1 : 0; }
  /// True if this one ends it.
  bool overran(bool far) {
    const bool ends = allowed_ && (far || since_overrun_ < kClose);
    since_overrun_ = 0;
    allowed_ = allowed_ && !ends;
    return ends;
  }

 private:
  static constexpr std::uint8_t kClose = 100;  // inline runs
  bool allowed_ = true;
  std::uint8_t since_overrun_ = kClose;
};

class WorkerCell final : public WorkerObject, public Pooled<WorkerCell> {
 public:
  WorkerCell(SetupPtr setup, const protocol::effect::StartWorker& start);

  /// For the code that schedules workers. All other code uses services(). Any thread.
  WorkerEngine& engine() const { return *setup().engine; }

  // -- turn
  void finish() override;
  void stop_self() override;
  void erase_self() override;
  CallerInfo caller() const override;
  StartReason start_reason() const { return start_reason_; }
  /// Builds the object from its first state, or from the state that passivation kept. User code.
  void construct();
  /// The object is never destroyed, and keeps this cell as its context.
  void leak_object();
  /// It expects no answer, owes none, and no posted function waits. From then on a freeze refuses new ones.
  bool free_to_freeze();
  /// Nothing but its state would be lost with its object.
  bool free_to_passivate();
  /// While it holds back messages for a freeze: an item waits that it takes all the same.
  bool takes_while_held() const;
  bool is_workflow() const { return worker_class() != nullptr && worker_class()->workflow_version != 0; }
  /// Of a workflow. A move is attempted, or has been and will be again.
  bool is_moving() const { return is_asked_to_freeze() || freeze.was_cancelled; }
  const Ending* ending() const { return activity_ ? activity_->turn.ending.get() : nullptr; }
  void end_with(protocol::WorkerExit exit, std::string why);
  /// See Ending::is_routine.
  void end_routinely(protocol::WorkerExit exit);
  bool is_exclusive(const HandlerEntry& handler) const {
    return handler.exclusive || (setup().all_exclusive && !handler.reentrant);
  }
  /// It may begin a sent message or a reminder.
  bool takes_stored_work();
  /// The same, and one may be due.
  bool has_stored_work();
  /// Of a worker that is stopping.
  protocol::effect::Teardown teardown() const { return activity_->teardown.load(); }

  // -- while it is running; see TurnState
  TurnState& turn() const { return activity_->turn; }
  bool leave_user() { return turn().leave_user(given_up_); }
  bool give_up() { return turn().give_up(given_up_); }
  bool begin_call(const std::shared_ptr<CallerReply>& reply) { return turn().begin_call(reply, given_up_); }
  /// Null: the batch has nothing that it may take now, or its thread was given up.
  std::unique_ptr<MailItem> next_item();
  /// Ends every call that its handlers have not answered.
  void fail_open_calls(const Error& error);

  // -- shard lock
  /// Null: it has nothing to do. A running worker has one.
  Activity* activity() const { return activity_.get(); }
  [[gnu::always_inline]] Activity& activity_from(ActivityStock& stock) {
    if (!activity_) activity_ = stock.take();
    return *activity_;
  }
  /// An idle worker returns its activity, if that is over.
  [[gnu::always_inline]] void rest(ActivityStock& stock) {
    if (activity_->is_over()) stock.put(std::move(activity_));
  }
  void stop_for(StopReason reason) {
    stop_reason = reason;
    stopping = true;
    direct = false;
  }
  /// While it is frozen.
  void set_generation(const Generation& generation) {
    epoch_ = generation.epoch;
    restarts_ = generation.restarts;
  }
  /// In its mailbox and in the running batch.
  std::uint32_t messages() const { return activity_ ? activity_->inbox.messages() + turn().messages() : 0; }
  std::uint64_t mailbox_bytes() const {
    return activity_ ? (std::uint64_t{activity_->inbox.weight()} + turn().weight()) * 64 : 0;
  }
  /// Null: it is never passivated.
  Passivation* passivation() const {
    return setup().passivation.after.count() > 0 ? &setup().passivation : nullptr;
  }
  bool passivated() const { return setup().passivation.passivated; }
  bool gone() const { return state == CellState::gone; }

 private:
  friend void intrusive_ptr_add_ref(const WorkerCell* cell);
  friend void intrusive_ptr_release(const WorkerCell* cell);

  bool is_asked_to_freeze() const override {
    return freeze.how.load(std::memory_order_relaxed) != Freeze::no;
  }
  /// By finish(), stop_self() or erase_self(). In on_stop it has been decided how the activation ends.
  bool may_end() const { return !follows() && !(durable_ && durable_->closed()); }

  std::unique_ptr<Activity> activity_{};  // shard lock; it stays while the worker is running, or gone
  mutable std::atomic<std::uint32_t> owners_{0};
  const StartReason start_reason_;

 public:
  bool has_worked = false;  ///< turn; event::WorkerUsed is sent, or need not be

  // -- written under the shard lock, read by any thread
  std::atomic<bool> stopping{false};
  FreezeOrder freeze{};
  std::atomic<std::uint32_t> handled{0};          ///< messages; only the turn writes it; wraps
  std::atomic<std::uint16_t> changes_waiting{0};  ///< merges and changes of role, which precede a freeze

  // -- shard lock
  CellState state = CellState::queued;
  StopReason stop_reason = StopReason::user;
  StartProgress begun{};
  bool claimed : 1 = false;            ///< of a durable worker: the store has answered
  bool with_mail : 1 = false;          ///< in that list of its shard
  bool direct : 1 = false;             ///< it takes messages from any thread: it is up, and does not stop
  InlineRecord inlines{};              ///< changed in turns, read while idle
  std::uint16_t sender_paused_at = 0;  ///< turn; `handled` / 16 when it last let mail gather in vain
  BusyMark busy{};                     ///< written in turns, read by any thread
};

}  // namespace processhub::runtime
