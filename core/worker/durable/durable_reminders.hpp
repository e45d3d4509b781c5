// DurableReminders: the reminders of one activation, and which of them it has handled since its last save. A
// reminder is removed by the save that contains its effects. Turns of the worker only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/event.hpp"
#include "core/worker/durable/reminder_book.hpp"

namespace processhub::runtime {

class DurableLife;

class DurableReminders {
 public:
  using Keys = std::vector<ReminderBook::Key>;
  /// False: the handler has thrown.
  using Handle = std::function<bool(protocol::PostedMessage&)>;
  /// Called for a reminder that is dropped.
  using Lose = std::function<void(const Reminder&, const std::string& why)>;

  DurableReminders(DurableLife& life, Lose lose) : life_(life), lose_(std::move(lose)) {}

  void set(Reminder reminder);
  void forget(const std::string& name);
  /// By the wall clock, in µs.
  std::optional<std::uint64_t> next() const { return book_.next(); }
  /// Runs those that are due, the earliest first, until a handler throws; false then. The rest stay due once
  /// `held_back()` is true.
  bool run_due(std::uint64_t now, const Handle& handle, const std::function<bool()>& held_back);
  /// For a handler that is a coroutine: its reminder ends when this is answered. Null: the message in the
  /// handler is no reminder.
  std::shared_ptr<ReplySink> prolong();

  // -- for DurableLife
  ReminderBook& book() { return book_; }
  bool in_handler() const { return in_handler_; }
  const Keys& handled_since_save() const { return handled_; }
  void on_save() { handled_.clear(); }
  /// After a crash. `in_message`: the handler of a message threw, so no suspended reminder is to blame.
  Keys to_blame(bool in_message) const;
  void lose(const Reminder& reminder, const std::string& why) const { lose_(reminder, why); }

 private:
  class End;
  void end(const ReminderBook::Key& key, const Result<Bytes>& how);

  DurableLife& life_;
  const Lose lose_;
  ReminderBook book_{};
  Keys handled_{};
  bool in_handler_ = false;     ///< the last of handled_ is in its handler
  bool prolonged_ = false;      ///< that handler is a coroutine
  bool has_successor_ = false;  ///< that reminder had a successor when its handler began
};

}  // namespace processhub::runtime
