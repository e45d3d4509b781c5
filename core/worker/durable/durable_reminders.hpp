// DurableReminders: the reminders of one activation, and which of them it has handled since its last save. A
// reminder is removed by the save that contains its effects. Turns of the worker only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/worker/durable/handler_runs.hpp"
#include "core/worker/durable/reminder_book.hpp"
#include "core/worker/durable/saves.hpp"

namespace processhub::runtime {

/// The start of a reminder's call_id(), which is also the tag of its dead letter.
inline constexpr std::string_view kReminderTag = "ph.reminder-";

class DurableReminders {
 public:
  /// `activation`: identifies it in the whole cluster.
  DurableReminders(Saves& saves, std::uint64_t activation) : saves_(saves), last_id_(activation) {}

  ReminderBook& book() { return book_; }
  bool has_timer_fired = false;  ///< and not all that are due have run since

  /// `by`: the handler that sets it, or null.
  void set(Reminder reminder, const HandlerRun* by);
  void forget(const std::string& name);
  /// Sets one that only a later activation handles: if this one is lost, the poll finds the entity.
  void hold(Reminder reminder);
  /// Forgets it, also if an earlier activation has held it.
  void release(const std::string& name);
  std::string call_id_of(const ReminderBook::Key& key) const;

  void begin(HandlerRun& run);
  void end(const HandlerRun& run);
  void on_save() { in_last_save_ = std::exchange(unsaved_, {}); }
  /// The reminders that have begun or ended since the last save began, by run.
  const std::map<std::uint64_t, ReminderBook::Key>& unsaved() const { return unsaved_; }
  const std::map<std::uint64_t, ReminderBook::Key>& in_last_save() const { return in_last_save_; }

 private:
  bool repeats_successor(const std::string& name, const HandlerRun& by) const;

  Saves& saves_;
  ReminderBook book_{};
  std::map<std::uint64_t, ReminderBook::Key> unsaved_{};
  std::map<std::uint64_t, ReminderBook::Key> in_last_save_{};
  std::uint64_t last_id_;
  std::optional<ReminderBook::Key> held_{};
};

}  // namespace processhub::runtime
