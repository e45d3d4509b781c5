#include "core/worker/durable/durable_reminders.hpp"

#include <fmt/format.h>

#include "core/base/hash.hpp"

namespace processhub::runtime {

namespace {

std::string tag_prefix_of(const std::string& name) {
  return fmt::format("{}{:08x}-", kReminderTag, hash64(name) >> 32U);
}

}  // namespace

/// A handler that runs again has set its successor before, and the series may have gone on since. A dead
/// letter that is retried has its tag as its name.
bool DurableReminders::repeats_successor(const std::string& name, const HandlerRun& by) const {
  const auto& own = by.reminder.second;
  if (own.starts_with(kReminderTag))
    return own.starts_with(tag_prefix_of(name)) && book_.all().contains(name);
  return by.has_successor && name == own;
}

void DurableReminders::set(Reminder reminder, const HandlerRun* by) {
  if (saves_.is_passive() || (by != nullptr && repeats_successor(reminder.name, *by))) return;
  if (by == nullptr && book_.is_retried(reminder, saves_.now)) return;
  saves_.change();
  // An on_start may set the same reminder in each activation. That is no new one.
  const auto earlier = book_.all().find(reminder.name);
  if (earlier != book_.all().end() && earlier->second.due == reminder.due &&
      earlier->second.body == reminder.body)
    reminder.id = earlier->second.id;
  else if (reminder.message != kSendMessage)
    reminder.id = ++last_id_;
  book_.set(std::move(reminder));
}

void DurableReminders::forget(const std::string& name) {
  if (book_.forget(name)) saves_.change();
}

void DurableReminders::hold(Reminder reminder) {
  if (held_) return;
  held_ = book_.set(std::move(reminder));
  book_.begin(*held_);
  saves_.change();
}

void DurableReminders::release(const std::string& name) {
  forget(name);
  if (!held_) return;
  book_.end(*std::exchange(held_, std::nullopt));
  saves_.change();
}

std::string DurableReminders::call_id_of(const ReminderBook::Key& key) const {
  if (key.second.starts_with(kReminderTag)) return key.second;
  const auto id = book_.find(key)->id;
  return fmt::format("{}{:016x}", tag_prefix_of(key.second),
                     hash64(saves_.claim.id) + (id != 0 ? id : key.first + 1));
}

void DurableReminders::begin(HandlerRun& run) {
  run.has_successor = book_.has_successor(run.reminder);
  book_.begin(run.reminder);
  unsaved_[run.number] = run.reminder;
}

void DurableReminders::end(const HandlerRun& run) {
  book_.end(run.reminder);
  unsaved_[run.number] = run.reminder;
  saves_.change();
}

}  // namespace processhub::runtime
