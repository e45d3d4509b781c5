#include "core/worker/durable/durable_reminders.hpp"

#include "core/worker/durable/durable_life.hpp"

namespace processhub::runtime {

class DurableReminders::End final : public ReplySink {
 public:
  End(DurableLife& life, ReminderBook::Key key) : life_(life), key_(std::move(key)) {}
  void finish(Result<Bytes> how) override {
    if (!how && how.error().code == ErrorCode::no_reply && !how.error().answered) return;  // it was cancelled
    if (auto* life = life_.in_turn()) return life->reminders().end(key_, how);
    life_.post([key = key_, how = std::move(how)](DurableLife& life) { life.reminders().end(key, how); });
  }

 private:
  const DurableLife::Handle life_;
  const ReminderBook::Key key_;
};

void DurableReminders::set(Reminder reminder) {
  if (life_.passive()) return;
  // A handler that runs again has set this successor before, and the series may have gone on since.
  if (in_handler_ && has_successor_ && reminder.name == handled_.back().second) return;
  life_.change();
  book_.set(std::move(reminder));
}

void DurableReminders::forget(const std::string& name) {
  if (book_.forget(name)) life_.change();
}

/// A handler may cancel or postpone the reminders behind its own.
bool DurableReminders::run_due(std::uint64_t now, const Handle& handle,
                               const std::function<bool()>& held_back) {
  for (const auto& key : book_.due(now)) {
    if (held_back()) break;
    has_successor_ = book_.has_successor(key);
    const auto* reminder = book_.begin(key);
    if (reminder == nullptr) continue;
    protocol::PostedMessage message{reminder->message, reminder->body};
    handled_.push_back(key);
    life_.change();
    in_handler_ = true;
    if (!handle(message)) return false;
    in_handler_ = false;
    if (!std::exchange(prolonged_, false)) book_.end(key);
  }
  return true;
}

std::shared_ptr<ReplySink> DurableReminders::prolong() {
  if (!in_handler_) return nullptr;
  prolonged_ = true;
  return std::make_shared<End>(life_, handled_.back());
}

void DurableReminders::end(const ReminderBook::Key& key, const Result<Bytes>& how) {
  const auto* reminder = how || how.error().answered ? nullptr : book_.begin(key);
  if (reminder != nullptr) lose({key.second, key.first, reminder->message}, how.error().message);
  book_.end(key);
  life_.change();
}

DurableReminders::Keys DurableReminders::to_blame(bool in_message) const {
  if (in_handler_) return {handled_.back()};
  return in_message ? Keys() : book_.running();
}

}  // namespace processhub::runtime
