// How a DurableLife ends without a last save: what is undone, and what the store must still remember.
#include <algorithm>

#include "core/base/mutation.hpp"
#include "core/protocol/messaging/call_numbers.hpp"
#include "core/worker/durable/durable_life.hpp"

namespace processhub::runtime {

DurableLife::Crash& DurableLife::crash() {
  if (!crash_) crash_ = std::make_unique<Crash>();
  return *crash_;
}

bool DurableLife::keep_failed(protocol::PostedMessage& message, std::shared_ptr<OpenReply> reply,
                              Error error) {
  note_thrown();
  const bool numbered = std::exchange(calls_.present, nullptr) != nullptr;
  if (!numbered || mutated(Mutation::forgets_thrown_calls)) return false;
  crash_->calls.push_back({{due(), std::move(message), std::move(reply)}, std::move(error)});
  return true;
}

void DurableLife::on_crash(std::uint64_t now, const std::string& why) {
  auto& crash = this->crash();
  if (crash.stage != Crash::Stage::unseen) return;
  crash.when = now;
  crash.why = why;
  crash.reminders = reminders_.to_blame(crash.in_message);
  if (saves_.impossible) {  // they would make it impossible again
    const auto& unsaved = reminders_.handled_since_save();
    crash.reminders.insert(crash.reminders.end(), unsaved.begin(), unsaved.end());
    std::erase_if(kept_, [&](Kept& kept) {
      if (!kept.changed || kept.revision <= saves_.revision) return false;
      if (kept.reply) crash.calls.push_back({std::move(kept), *saves_.impossible});
      return true;
    });
  }
  const bool nothing = crash.calls.empty() && crash.reminders.empty();
  crash.stage = nothing || !saves_.stored ? Crash::Stage::written : Crash::Stage::awaits_save;
  write_crash();
}

void DurableLife::write_crash() {
  if (!crash_ || crash_->stage != Crash::Stage::awaits_save || saves_.under_way) return;
  const bool is_saved = !refusal_ && saves_.done == saves_.revision;
  crash_->stage = is_saved ? Crash::Stage::writing : Crash::Stage::not_written;
  if (is_saved) ask(store::Read{claim_.id, 1}, &DurableLife::on_read_for_crash);
}

void DurableLife::on_read_for_crash(const store::Answer& answer) {
  const auto* row = answer.rows.empty() ? nullptr : &answer.rows.front();
  if (row != nullptr && row->uid == claim_.uid && row->record) return amend(*row->record);
  crash_->stage = Crash::Stage::not_written;
}

/// The state in memory is spoiled, so the last record is saved again, with the failures.
void DurableLife::amend(const Bytes& last) {
  auto record = decode_record(last);
  if (!record) {
    crash_->stage = Crash::Stage::not_written;
    return;
  }
  CallMemory calls;
  calls.load(*record);
  for (const auto& [call, error] : crash_->calls) {
    calls.deduplicate(*call.message.number);
    calls.answer(*call.message.number, error);
  }
  ReminderBook reminders;
  reminders.load(std::move(record->reminders));
  for (const auto& key : crash_->reminders) {
    auto failed = reminders.fail(key, crash_->when);
    crash_->in_retry = crash_->in_retry || failed.was_retry;
    if (failed.given_up) crash_->given_up.push_back(std::move(*failed.given_up));
  }
  saves_.last = std::make_shared<const Bytes>(
      encode_record(record->state, calls, reminders.all(), record->lives, record->publishers, record->ended));
  ask(store::Save{claim_.uid, claim_.generation, saves_.revision + 1, saves_.last, saves_.bookmark},
      &DurableLife::on_amended);
}

void DurableLife::on_amended(const store::Answer& answer) {
  const bool done = answer.outcome == store::Outcome::done;
  crash_->stage = done ? Crash::Stage::written : Crash::Stage::not_written;
  if (!done) return;
  if (report_save_) report_save_({claim_.uid, claim_.generation, saves_.revision + 1, saves_.last});
  for (const auto& reminder : crash_->given_up)
    reminders_.lose(reminder,
                    "its handler has thrown " + std::to_string(reminder.failures) + " times: " + crash_->why);
}

bool DurableLife::awaits_store() const {
  if (given_up() || refusal_) return false;
  if (crash_ && (crash_->stage == Crash::Stage::awaits_save || crash_->stage == Crash::Stage::writing))
    return true;
  const auto is_owed = [this](const Held& held) {
    return held.revision <= saves_.revision && std::holds_alternative<Action>(held.what);
  };
  return saves_.under_way && std::ranges::any_of(outbox_, is_owed);
}

std::vector<protocol::PostedMessage> DurableLife::undo() {
  outbox_.clear();
  for (auto& [call, error] : crash_ ? std::exchange(crash_->calls, {}) : std::vector<FailedCall>()) {
    if (crash_->stage == Crash::Stage::written)
      call.reply->finish(std::move(error));
    else
      kept_.push_back(std::move(call));  // a failure that is not remembered must not be reported
  }
  std::vector<protocol::PostedMessage> again;
  again.reserve(kept_.size());
  for (auto& kept : kept_) {
    if (kept.reply) kept.reply->abandon();
    if (auto& number = kept.message.number) number = protocol::left_behind(*number);
    again.push_back(std::move(kept.message));
  }
  kept_.clear();
  return again;
}

}  // namespace processhub::runtime
