// DurableContext: the operations on a durable activation that the worker's context, workflows and tools use.
// It is the second of the three layers of a DurableTurn. Turns of the worker only, unless marked.
#pragma once

#include "core/worker/durable/durable_life.hpp"

namespace processhub::runtime {

class DurableContext : public DurableLife {
 public:
  using DurableLife::DurableLife;

  // -- any thread
  bool is_passive() const { return saves.is_passive(); }
  std::uint32_t store_format() const { return saves.store().format(); }
  Duration key_retention() const { return limits_.key_retention; }
  /// Gives the worker a turn, which runs the task before its mail.
  void post(TurnTasks::Task task) { saves.tasks->post(std::move(task)); }
  bool has_tasks() const { return saves.tasks->any(); }
  /// Of an entity: the number of the sent message that is in its handler, or 0.
  std::uint64_t open_message() const { return transactions_->inbox.open_number(); }

  // -- state and view
  void note_change() { saves.change(); }
  bool is_saved() const { return saves.is_saved(); }
  std::uint64_t stored_revision() const { return saves.done(); }
  processhub::detail::TableStorage& table_storage() { return transactions().tables; }
  bool has_unread_tables() const { return transactions_ && transactions_->tables.has_unread(); }
  /// With the next save.
  void drop_table(std::uint32_t table) {
    transactions().tables.read(table, [](auto, auto) {});
  }
  void on_tables_loaded() { transactions().tables.forget_pages(); }
  bool uses_transactions() const { return transactions_ != nullptr; }
  bool has_outdated_view() { return transactions().view().is_outdated(); }
  /// Throws if the view could not be saved.
  void rebuild_view() {
    if (is_passive() || (is_new_entity() && !saves.has_saved())) return;
    transactions().view().invalidate();
    saves.change();
  }

  /// Its saves record what has happened outside, so none may be undone because the database rejects it.
  void record_effects() { records_effects_ = true; }
  /// Before an entity without suspended handlers finishes.
  void release_with_last_save() { releases_at_end_ = true; }

  // -- reminders
  void remind(Reminder reminder) {
    if (!is_passive() && admit_effect())
      reminders.set(std::move(reminder), handlers.find(limits_.running_handler()));
  }
  void forget_reminder(const std::string& name) {
    if (!is_passive() && admit_effect()) reminders.forget(name);
  }
  /// See DurableReminders::hold().
  void hold_reminder(Reminder reminder) { reminders.hold(std::move(reminder)); }
  void release_reminder(const std::string& name) { reminders.release(name); }
  const Reminders& all_reminders() { return reminders.book().all(); }

  // -- sent messages
  void on_doorbell(bool was_edited) {
    if (!is_passive()) transactions().inbox.ring(was_edited);
  }
  bool is_inbox_idle() const { return !transactions_ || transactions_->inbox.is_idle(); }
  Inbox& inbox() { return transactions().inbox; }
  void give_up_interrupted(std::uint64_t message) { transactions().inbox.give_up_interrupted(message); }
  /// Before stop_self(). False: the running handler is a duplicate, and must not stop the worker.
  bool admit_stop() { return admit_effect(); }
  /// The same before erase_self().
  bool admit_erasure() {
    const bool is_admitted = admit_effect();
    if (is_admitted && transactions_) transactions_->on_erase_self();
    return is_admitted;
  }
  /// After erase_self(): the delayed messages are for the next entity.
  void keep_delayed_messages() { transactions().keep_delayed_messages(); }
  /// After erase_self(): its state had no data, so the log must not claim a loss.
  void report_no_erasure() { reports_erasure_ = false; }

  // -- handlers; see HandlerRuns
  HandlerRun* present_run() const { return handlers.present(); }
  const HandlerRun* find_run(std::uint64_t number) { return handlers.find(number); }
  const Transaction* open_transaction() const { return handlers.transaction(); }
  bool has_suspended_run() const { return handlers.any_suspended(); }
  bool has_waiting_caller() const { return handlers.has_waiting_caller(limits_.clock->now()); }
  bool was_undone(std::uint64_t run) const { return handlers.was_undone(run); }
  bool awaits_transaction(std::uint64_t run) const { return handlers.must_wait(run); }
  /// Lets other handlers run during a sent message, unless its handler is marked as transactional.
  void end_isolation() {
    if (auto* open = handlers.transaction(); open != nullptr && !open->is_marked) open->isolates = false;
  }
};

}  // namespace processhub::runtime
