// DurableTurn: the owner of a durable activation's turns. It decides how a turn opens, which message comes
// next, and how a transaction is undone. WorkerTurn runs the user's code in between. Turns of the worker
// only.
#pragma once

#include "core/worker/durable/durable_context.hpp"
#include "core/worker/durable/mailbox_gate.hpp"

namespace processhub::runtime {

class DurableTurn final : public DurableContext {
 public:
  /// How the activation reaches its node and its worker's view.
  struct Ports {
    std::function<void()> wake{};
    std::function<void(const std::string& receiver)> ring{};
    std::function<void(protocol::event::Saved)> report{};
    StoredView::Source view{};
  };
  DurableTurn(const protocol::effect::StartWorker& start, std::shared_ptr<store::Store> store, Ports ports,
              const Limits& limits);

  // Kept for the cell, so that ordinary workers do not pay for them.
  SteadyTime timer = SteadyTime::max();  ///< when kStoreTimer is due, if it is armed
  bool has_subscribed = false;
  bool was_told_to_stop = false;
  enum class Report : std::uint8_t { none, owed, queued };
  Report dormancy_report = Report::none;  ///< of an entity, which had no subscription while it was dormant

  // -- the opening of a turn
  enum class Opening : std::uint8_t {
    run,
    wait,          ///< for the store
    displaced,     ///< the store has refused the activation
    erased,        ///< the same, because the child was stopped
    rejected,      ///< the store will never take its last save
    had_ended,     ///< its record says that an earlier activation has ended the child
    needless,      ///< a doorbell has activated an entity that has no state and no message
    only_retries,  ///< a retry has activated an entity without a state, and must not begin a new one
  };
  /// Claims the child in the store, or reads the record for a passive instance. The answer wakes the worker.
  void start();
  /// Takes the store's answers first. `type` is null if it is unknown.
  Opening open(bool is_up, const std::atomic<bool>& is_stopping, const WorkerClass* type);
  const std::string& rejection() const { return *saves.rejection(); }
  /// Nothing: the message needs a worker.
  std::optional<Result<Bytes>> answer_to_retry(const protocol::effect::StartWorker::Cause& call,
                                               const WorkerClass* type) const;

  // -- the sources of messages, which take turns in this order
  enum Source : std::uint8_t { from_inbox, from_reminders, from_mailbox, kSources };
  Source source_at(int place) const { return static_cast<Source>((first_source_ + place) % kSources); }
  /// The source has made the worker wait. It goes last in the next turn, or first if it has handled nothing.
  void on_held_up(Source source, bool has_handled) { first_source_ = source + (has_handled ? 1 : 0); }
  bool takes_stored_work() const;

  // -- calls and casts
  /// An error: its answer would come too late, after its wait in the mailbox or that of its save.
  Result<void> admit_call(const protocol::PostedMessage& call, Time queued, bool is_last, bool reads);
  bool must_look_up_key(const protocol::PostedMessage& call, const HandlerEntry* handler);
  void look_up_keys(const std::vector<KeyPtr>& names) { keys().look_up(names); }
  /// False: the message is a duplicate, and its caller gets the known answer.
  bool admit(HandlerRun& run) { return run.is_from_store() || messages.admit(run); }
  /// Keeps the message for the next activation, until a save covers it.
  void keep(const HandlerRun& run) { messages.keep(run); }
  void keep_unhandled(protocol::PostedMessage&& message) { messages.keep_unhandled(std::move(message)); }

  // -- sent messages and reminders (durable_turn_stored.cpp)
  bool has_sent_message() { return transactions_ && transactions_->inbox.next() != nullptr; }
  bool is_inbox_behind_cutoff() const { return transactions_ && transactions_->inbox.is_behind_cutoff(); }
  /// True: the next message was a delayed one, or a reminder on its way to or from the dead letters.
  bool take_without_handler();
  /// Fills in the next message and its run. False: it may not begin yet.
  bool prepare_sent(HandlerRun& run, const WorkerClass& type, bool has_work_in_memory);
  /// The message of the run does not fit. `awaits_version`: it waits for another class, and no attempt is
  /// counted.
  void refuse(const HandlerRun& run, bool awaits_version);

  void on_timer() { reminders.has_timer_fired = true; }
  bool has_timer_fired() const { return reminders.has_timer_fired; }
  std::vector<ReminderBook::Key> due_reminders(std::size_t most) {
    return reminders.book().due(wall_clock(), most);
  }
  /// Fills in the message and the run of `run.reminder`. False: no handler gets it, and `run.misfit` is set
  /// if it has failed for good.
  bool prepare_reminder(HandlerRun& run, const WorkerClass& type);
  /// All due reminders have run. True: one of them waits for another version of the class.
  bool end_reminders();

  // -- transactions
  void take_snapshot(Bytes state, std::size_t coroutines);
  void on_returned() { handlers.on_returned(); }
  /// A stop fails the open transaction, which is not retried.
  void interrupt();
  /// Before the snapshot is restored. False: the entries of its tables are being read.
  bool prepare_restore();
  /// After that. `leaves_coroutines`: only the end of the object destroys what the handler has spawned.
  void undo_in_place(bool leaves_coroutines);
  /// After an undo in place, for the members outside the state.
  bool is_due_for_recreation(bool has_work_in_memory) const;
  bool has_undone_in_place() const { return handlers.any_undone(); }

  // -- the end of a turn
  void skip_pause() { saves.skip_pause(); }
  /// Reads the inbox if it has changed. Returns the time until a reminder or a retry is due.
  std::optional<Duration> plan_stored_work();
  std::optional<std::uint64_t> take_size_change() {
    return saves.stored_size ? saves.stored_size->take_change() : std::nullopt;
  }
  /// Before the object is destroyed, which a held blocking function would prevent.
  void discard_output();
  void describe_end(protocol::event::WorkerDown& down) const;

 private:
  std::uint64_t wall_clock() const;
  void keep_as_reminder(store::Message& message);

  MailboxGate gate_{};
  int first_source_ = from_inbox;
  bool must_be_recreated_ = false;  ///< when no handler is suspended, whatever else is lost
  std::shared_ptr<const protocol::effect::StartWorker::Cause> cause_;  ///< until its object is constructed
  std::optional<SteadyTime> expects_stop_until_{};  ///< meanwhile it begins no stored work, which might hang
};

}  // namespace processhub::runtime
