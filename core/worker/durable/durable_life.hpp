// DurableLife: one activation of a durable child or entity, between its worker and the store. It owns the
// parts in this folder, and does what concerns several of them: loading and saving the record, the beginning
// and end of a handler (durable_life_handlers.cpp), and a crash (durable_life_end.cpp). Code outside this
// folder uses it through DurableTurn.
//
// A passive activation claims and saves nothing: it follows the records of the active one, and sends only the
// answers of reads. Turns of the worker only, unless marked.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/worker/durable/deduplication.hpp"
#include "core/worker/durable/durable_reminders.hpp"
#include "core/worker/durable/durable_transactions.hpp"
#include "core/worker/durable/failure_record.hpp"
#include "core/worker/durable/handler_runs.hpp"
#include "core/worker/durable/held_output.hpp"
#include "core/worker/durable/saves.hpp"
#include "core/worker/durable/turn_rules.hpp"

namespace processhub::runtime {

class DurableLife {
 public:
  /// Encodes the worker's state. May throw what the user throws.
  using State = std::function<Bytes()>;
  struct Limits {
    std::uint64_t max_state = 0;  ///< bytes
    CallMemory::Limits calls{};
    Inbox::Rules inbox{};
    /// The number of the HandlerRun whose code the calling thread runs.
    std::uint64_t (*running_handler)() = nullptr;
    Duration key_retention{};
    const WorkerClock* clock = nullptr;
  };
  /// `wake` gives the worker a turn; any thread calls it, also when the worker is gone. `limits` outlives
  /// this.
  DurableLife(const protocol::effect::StartWorker& start, std::shared_ptr<store::Store> store,
              std::function<void()> wake, const Limits& limits);
  DurableLife(const DurableLife&) = delete;
  DurableLife& operator=(const DurableLife&) = delete;
  ~DurableLife() { saves.tasks->resume(); }

  /// Around everything that runs on the worker's turn. It ends a rest.
  class Turn {
   public:
    /// `life` may be null.
    explicit Turn(DurableLife* life);
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;
    ~Turn();

   private:
    DurableLife* const outer_;
  };
  /// The activation whose turn this thread is in; mostly null.
  static DurableLife* current() { return current_; }

  // -- its start
  /// Of a passive one. Records come in any order.
  void follow(std::uint64_t revision, const Bytes& record);
  /// Of a passive one: a record has come since take_state().
  bool behind() const { return saves.is_passive() && (left_.state || !left_.readable); }
  /// The state that the last activation left; null: none. Throws if its record cannot be read.
  std::shared_ptr<const Bytes> take_state();
  bool recovered() const { return left_.recovered; }
  /// It is an entity that has never been saved, or has been stopped.
  bool is_new_entity() const { return saves.is_entity() && left_.readable && !left_.recovered; }
  /// Its next object begins from the state of this one.
  void on_passivated() { left_.recovered = true; }

  // -- while the worker's code runs
  /// Code of its class that no message has caused: it is saved if it changes or sends something.
  void run(const std::function<void()>& code, const State& state);
  /// Calls send(args...) when all that the worker has done so far is saved, which may be at once, or never.
  /// Everything that a durable worker sends passes here, whether through its context or through a Hub.
  template <class Send, class... Args>
  void hold(Send send, Args&&... args) {
    hold_action([send = std::move(send), ... kept = Owned<std::decay_t<Args>>(
                                             std::forward<Args>(args))]() mutable { send(kept.take()...); });
  }
  /// The same for what the worker may await. A transaction cannot wait for a save, which comes only after its
  /// end: its requests leave at once, and at least once.
  template <class Send, class... Args>
  void hold_request(Send send, Args&&... args) {
    if (!in_waiting_transaction()) return hold(std::move(send), std::forward<Args>(args)...);
    const Turn released(nullptr);
    send(std::forward<Args>(args)...);
  }
  /// The running code is that of a transaction that can be suspended.
  bool in_waiting_transaction() const;
  /// In a transaction, and for a timer during a sent message, whose handler may be waiting for that timer.
  bool starts_blocking_at_once() const;
  /// Whether the store lacks something that the worker has done. Without `state`, any code counts as a
  /// change.
  bool has_unsaved_changes(const State& state);
  /// Before the running code stores a message, changes a reminder or ends the child. False: it must not.
  bool admit_effect();
  /// Adds the message to the next save, and rings its receiver afterwards.
  void send_with_save(store::Message message, std::optional<ReplyAddress> reply_to = {});

  // -- handlers
  /// False: it has to wait for the store, and the worker runs nothing until all is saved.
  bool may_begin(const HandlerRun& run, bool has_work_in_memory);
  /// Transaction::snapshot must be taken before the handler runs.
  bool needs_snapshot(const HandlerRun& run, bool has_work_in_memory) const;
  /// DurableTurn::on_returned() must follow.
  void begin(HandlerRun& run);
  /// What its handler answers to, on any thread and after any time.
  std::shared_ptr<ReplySink> reply_of(const HandlerRun& run);
  void end(std::uint64_t number, Result<Bytes>&& result);
  /// A timer or a continuation of that run begins. Returns the number, or 0 if the run has ended.
  std::uint64_t resume(std::uint64_t number);
  /// Of the handler whose code runs; empty: there is none.
  std::string call_id();

  // -- the end of a turn
  /// Saves what has changed, if next_save() has come.
  void end_turn(const State& state, SteadyTime now, Time hub_time);
  std::optional<SteadyTime> next_save() const {
    return handlers.transaction() != nullptr ? std::nullopt : saves.next();
  }
  /// All is saved and sent.
  bool safe() const { return saves.is_saved() && output.size() == 0; }
  /// The worker runs nothing until the store has answered.
  bool full() const;
  /// The last thing in a turn. True: only answers wait for the save, and they need no other turn. The store's
  /// thread gives them, as an answer never waits for a mailbox.
  bool rest();

  // -- its end
  /// It handles nothing more.
  void close() { enter(DurablePhase::closing); }
  bool closed() const { return phase_ >= DurablePhase::closing; }
  /// Its worker ends the child. The next save says so: its node may die before the child is erased.
  void end_child();
  /// This activation has, or the one whose record it has found.
  bool has_ended_child() const { return ended_child_; }
  /// After each turn of an activation that is ending.
  void note_owed_output() { owes_output_.store(saves.is_under_way() && output.awaits_save_with_action()); }
  /// Messages wait for a save that may come through even if this activation gives up. Any thread.
  bool owes_output() const { return owes_output_.load(); }
  /// The store takes too long: it ends as if it had crashed. Any thread.
  void give_up() { given_up_.store(true); }
  bool given_up() const { return given_up_.load(); }
  /// Its worker has thrown, or is recreated to undo a transaction. `culprit`: the run whose code it was, or
  /// 0. `error`: for the caller of that run.
  void on_crash(std::uint64_t culprit, const std::string& why, Error error);
  /// An entity ends itself. If it has handled nothing, that is a failed attempt of its first sent message.
  void on_own_end();
  /// It has saved the work of a handler, or counted a failure.
  bool has_made_progress() const { return saves.begun() >= first_progress_; }
  /// It has to end, but waits for the store: for the record of its failures, or because the save under way
  /// releases something that no other activation would send again.
  bool awaits_store() const;
  /// Says whether it has crashed in a transaction or the retry of a reminder, which have limits of their own.
  void describe_crash(protocol::event::WorkerDown& down) const;
  /// No activation follows one that ends so. A call that it has begun must not be repeated: the next child of
  /// its id would handle it again.
  bool is_last(protocol::WorkerExit exit, StopReason reason) const;
  /// What is not saved has not happened. Returns the messages that did it, to be handled again.
  std::vector<protocol::PostedMessage> undo();

 protected:
  class RunReply;

  Saves saves;
  HeldOutput output{saves};
  Deduplication messages;
  DurableReminders reminders;
  HandlerRuns handlers{};
  /// Tells a receiver at once that it has a message. Set before the first turn.
  std::function<void(const std::string& receiver)> ring{};
  IdempotencyKeys& keys();
  DurableTransactions& transactions();
  void enter(DurablePhase next) {
    PH_CHECK(may_follow(phase_, next));
    phase_ = next;
  }
  OtherWork other_work(bool has_work_in_memory) const;

  /// What the previous activation left in the store.
  struct Left {
    bool readable = true;
    bool recovered = false;  ///< there was something
    std::shared_ptr<const Bytes> state{};
  };

  void hold_action(std::function<void()> send);
  Bytes to_save(const State& state);
  void on_claimed(const store::Claim::Answer& answer);
  void on_claimed(const store::Activate::Answer& answer);
  void on_save_ended();
  void end_sent(const HandlerRun& run, const Result<Bytes>& result);
  bool blame_sent_message(std::uint64_t culprit, const std::string& why);
  std::vector<ReminderBook::Key> reminders_to_blame(std::uint64_t culprit);

  static inline constinit thread_local DurableLife* current_ = nullptr;

  const std::uint64_t name_;  ///< of this activation, in this program
  const Limits& limits_;
  std::atomic<bool> given_up_{false};
  std::atomic<bool> owes_output_{false};
  const StartReason start_reason_;
  DurablePhase phase_ = DurablePhase::claiming;
  bool ended_child_ = false;
  bool had_stored_state_ = false;  ///< when it ended the child
  bool reports_erasure_ = true;
  bool is_undone_ = false;                     ///< its crash is only a failed attempt of a message
  bool is_uncounted_ = false;                  ///< a handler has made its save fail; see max_restarts
  bool releases_at_end_ = false;               ///< its last save frees the entity's row
  bool records_effects_ = false;               ///< see store::Changes::has_effects
  bool starting_ = false;                      ///< its code runs without a message
  std::uint64_t first_progress_ = UINT64_MAX;  ///< the revision that covers its first handler
  std::uint64_t last_resumption_ = 0;  ///< the revision that covers the last code of a suspended handler
  std::uint64_t last_other_work_ = 0;  ///< the same for a timer, continuation, sent message or reminder
  std::uint64_t save_of_suspect_ = 0;  ///< the revision that no further message may share
  std::uint64_t saved_state_ = 0;      ///< a hash of the state in the last save
  Left left_{};
  std::unique_ptr<const Error> unsavable_{};  ///< why its state cannot be saved
  std::unique_ptr<FailureRecord> failures_{};
  std::unique_ptr<DurableTransactions> transactions_{};
};

/// For the log and the store: an error that a handler has returned.
std::string returned_error_text(const Error& error);

}  // namespace processhub::runtime
