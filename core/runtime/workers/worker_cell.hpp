// WorkerCell: one activation of a child on this machine: its place in the schedule, its object, and its
// Activity while it has one. Who may touch what:
//   "shard lock"  the lock of the worker's shard in WorkerTable
//   "turn lock"   a small lock between the thread in the worker's turn and whoever gives up on that thread
//   "turn"        only the thread that made the state `running`
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/pooled.hpp"
#include "core/base/thread_roster.hpp"
#include "core/protocol/effect.hpp"
#include "core/runtime/workers/activity.hpp"
#include "core/runtime/workers/caller_reply.hpp"
#include "core/runtime/workers/cell_ptr.hpp"
#include "core/runtime/workers/cell_setup.hpp"
#include "core/runtime/workers/mailbox.hpp"
#include "core/runtime/workers/worker_object.hpp"
#include "core/runtime/workers/worker_pool.hpp"
#include "core/runtime/workers/worker_thread.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

/// A thread that runs turns.
struct Runner {
  WorkerPool::RunQueue* run_queue = nullptr;  ///< null: the thread of a dedicated worker
  ThreadRoster::Id thread = 0;
  WorkerThread::Slot* slot = nullptr;  ///< of a pool thread: shows its turns to the watcher
};

enum class CellState : std::uint8_t {
  queued,   ///< in a run queue or parked at the gate
  running,  ///< a thread has it
  idle,     ///< nothing to do
  frozen,   ///< takes nothing before it is resumed: its state was saved, or it is only prepared
  gone,     ///< over
};

/// What the core asked for, until it is done or cancelled.
enum class Freeze : std::uint8_t { no, with_state, without_state };
struct FreezeOrder {
  std::atomic<Freeze> how{Freeze::no};
  std::atomic<bool> hold{false};  ///< takes no messages while it waits to be frozen
  std::atomic<bool> was_cancelled{false};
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
  ~WorkerCell() override;

  // WorkerContext
  NodeId node() const override;
  Generation generation() const override { return {epoch_, restarts_, node()}; }
  Role role() const override { return role_; }
  const std::string& hub_id() const override;
  void finish() override;
  void stop_self() override;

  WorkerEngine& engine() const { return *setup_->engine; }
  const WorkerClass* worker_class() const override { return setup_->worker_class; }
  bool has_inline_handlers() const { return setup_->has_inline_handlers; }
  bool dedicated() const { return setup_->dedicated; }
  std::atomic<bool>& has_thread() const { return setup_->has_thread; }  ///< signal() is set
  StartReason start_reason() const { return start_reason_; }
  /// Zero: the hub's.
  Duration shutdown_timeout() const {
    return WorkerObject::spec().shutdown_timeout.value_or(std::chrono::milliseconds(0));
  }
  /// A request is under way. Call what is returned, once and on any thread, when its answer is there: `then`
  /// is the turn that follows. Null: nobody would hear it.
  std::function<void()> expect(std::function<void()> then);
  void tell(const std::function<void(WorkerEvents&)>& what);
  /// What child_starting hooks made of the spec, or why they refuse. Before the first turn.
  void begin_with(Result<ChildSpec> altered);

  // -- turn: the user's code. Each may throw whatever the user throws.
  void construct();
  /// The object goes; the next one loads this.
  void put_away(Bytes kept);
  /// The object is never destroyed, and keeps this cell as its context.
  void leak_object();
  void take_role(const RoleChange& change);
  /// It waits for no answer and owes none.
  bool free_to_freeze();
  /// Nothing would be lost with its object but its state.
  bool free_to_sleep();
  bool has_items();
  /// Of a worker that holds back messages: the queue has something that it takes all the same.
  bool takes_while_held(const MailQueue& queue) const;
  void set_generation(const Generation& generation) {
    epoch_ = generation.epoch;
    restarts_ = generation.restarts;
  }
  const Ending* ending() const { return activity_ ? activity_->turn.ending.get() : nullptr; }
  /// Of one that is stopping.
  protocol::effect::Teardown teardown() const { return activity_->teardown.load(); }
  void end_with(protocol::WorkerExit exit, std::string why);

  // -- turn lock, taken inside. User code runs between enter_user() and leave_user().
  void enter_user();
  bool leave_user();  ///< false: this thread was given up meanwhile
  /// Leaves user code, takes the next item and enters user code again for it. Null if there is none.
  std::unique_ptr<MailItem> next_item(bool& given_up);
  bool answering(const std::shared_ptr<CallerReply>& answer);  ///< the call being handled; false: given up
  void answered();  ///< its handler returned; remembered if still open
  std::vector<std::shared_ptr<CallerReply>> take_open_answers();
  void load_batch(MailQueue&& batch);
  MailQueue unload_batch();
  std::unique_ptr<MailItem> drop_oldest_of_batch();
  bool give_up();  ///< true if the thread is in user code now: from then on it owns nothing but the object
  bool given_up() const { return given_up_.load(std::memory_order_relaxed); }

  /// Messages that wait in the running batch; a hint for others.
  std::uint32_t batch_messages() const { return activity_->turn.messages.load(std::memory_order_relaxed); }
  std::uint32_t batch_weight() const { return activity_->turn.weight.load(std::memory_order_relaxed); }

  // -- shard lock
  /// Null: it has nothing to do. One that is running has one.
  Activity* activity() const { return activity_.get(); }
  Activity& activity_from(ActivityStock& stock) {
    if (!activity_) activity_ = stock.take();
    return *activity_;
  }
  /// Of an idle one: its activity goes back, if that is over.
  void rest(ActivityStock& stock);
  void stop_for(StopReason reason) {
    stop_reason = reason;
    stopping = true;
    direct = false;
  }
  /// In its mailbox and in the running batch.
  std::uint32_t messages() const { return activity_ ? activity_->inbox.messages() + batch_messages() : 0; }
  DedicatedSignal* signal() const { return setup_->signal.get(); }
  void make_signal() { setup_->signal = std::make_unique<DedicatedSignal>(); }  ///< of a dedicated one
  /// Null: it never sleeps.
  Passivation* passivation() const {
    return setup_->passivation.after.count() > 0 ? &setup_->passivation : nullptr;
  }
  bool asleep() const { return setup_->passivation.asleep; }
  bool gone() const { return state == CellState::gone; }

 private:
  friend void intrusive_ptr_add_ref(const WorkerCell* cell);
  friend void intrusive_ptr_release(const WorkerCell* cell);

  void unheard(const Error& error) override;
  const ChildSpec& spec() const override {
    return altered() && *altered() ? **altered() : WorkerObject::spec();
  }
  bool is_heard() const override { return !given_up(); }
  SteadyTime clock() const override { return std::chrono::steady_clock::now(); }
  Time hub_time() const override;
  bool is_asked_to_freeze() const override {
    return freeze.how.load(std::memory_order_relaxed) != Freeze::no;
  }
  void dead_letter(std::string_view message, const std::string& why) override;
  void arm(TimerId timer, SteadyTime due) override;
  void disarm(TimerId timer, SteadyTime due) override;
  void watch(MonitorId monitor, std::string_view id) override;
  void watch_family(MonitorId monitor) override;
  void unwatch(MonitorId monitor) override;
  void tell_core(protocol::Event event) override;
  std::unique_ptr<HubAccess> make_hub() override;
  void send_cast(std::string_view to, std::string_view message, Bytes&& body) override;
  void send_broadcast(std::string_view tag, std::string_view message, Bytes body) override;
  void send_call(std::uint64_t call, std::string_view to, std::string_view message, Bytes body,
                 const CallOptions& options) override;
  const Result<ChildSpec>* altered() const { return setup_->altered.get(); }
  void show_batch();  ///< turn lock

  // A node may run a million cells: small members stand together, so that none is padded.
  const SetupPtr setup_;
  std::unique_ptr<Activity> activity_{};  // shard lock; it stays while the worker is running, or gone
  std::uint64_t epoch_;                   // turn, and while frozen; so is the next one
  std::uint32_t restarts_;
  mutable std::atomic<std::uint32_t> owners_{0};
  Role role_;  // turn
  const StartReason start_reason_;
  std::atomic<bool> given_up_{false};  // written under the turn lock

 public:
  // -- written under the shard lock, read by any thread
  std::atomic<bool> stopping{false};
  std::atomic<std::uint32_t> handled{0};  ///< messages; only the turn writes it; wraps
  FreezeOrder freeze{};
  std::atomic<std::uint16_t> merges_waiting{0};

  // -- shard lock
  CellState state = CellState::queued;
  StopReason stop_reason = StopReason::user;
  StartProgress begun{};
  bool claimed : 1 = false;            ///< of a durable one: the store has answered
  bool with_mail : 1 = false;          ///< in that list of its shard
  bool direct : 1 = false;             ///< it takes messages from any thread: it is up, and does not stop
  InlineRecord inlines{};              ///< changed in turns, read while idle
  std::uint32_t sender_paused_at = 0;  ///< turn; `handled` when it last let mail gather in vain
};

}  // namespace processhub::runtime
