// How a DurableLife ends without a last save: what is undone, and what the store must still remember.
#include <algorithm>

#include "core/base/mutation.hpp"
#include "core/protocol/messaging/call_numbers.hpp"
#include "core/worker/durable/durable_crash.hpp"
#include "core/worker/durable/save_request.hpp"

namespace processhub::runtime {

DurableLife::Crash& DurableLife::crash() {
  if (!crash_) crash_ = std::make_unique<Crash>(*this);
  return *crash_;
}

void DurableLife::note_thrown() { crash().in_message = true; }

/// No save covers it, not even the one that is under way.
void DurableLife::keep_unhandled(protocol::PostedMessage&& message) {
  calls_.present = nullptr;
  if (!reminders_.in_handler()) kept_.push_back({saves_.revision + 1, std::move(message), nullptr, false});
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
  if (crash().stage == Crash::Stage::unseen) crash_->begin(now, why);
}

void DurableLife::Crash::begin(std::uint64_t now, const std::string& why) {
  when_ = now;
  why_ = why;
  const auto& saves = life_.saves_;
  if (auto* transactions = life_.existing_transactions()) {
    transactions->now = now;
    in_sent_message = transactions->inbox.on_crash(why, saves.impossible != nullptr);
  }
  reminders_ = life_.reminders_.to_blame(in_message || in_sent_message);
  if (saves.impossible) {  // they would make it impossible again
    const auto& unsaved = life_.reminders_.handled_since_save();
    reminders_.insert(reminders_.end(), unsaved.begin(), unsaved.end());
    std::erase_if(life_.kept_, [&](Kept& kept) {
      if (!kept.changed || kept.revision <= saves.revision) return false;
      if (kept.reply) calls.push_back({std::move(kept), *saves.impossible});
      return true;
    });
  }
  const bool nothing = calls.empty() && reminders_.empty();
  stage = nothing || (!saves.stored && !life_.is_entity()) ? Stage::written : Stage::awaits_save;
  write();
}

void DurableLife::Crash::write() {
  if (stage != Stage::awaits_save || life_.saves_.under_way) return;
  const bool is_saved = !life_.refusal_ && life_.saves_.done == life_.saves_.revision;
  stage = is_saved ? Stage::writing : Stage::not_written;
  if (!is_saved) return;
  if (life_.is_entity())
    return life_.ask(store::Activate{life_.transactions().writer()}, [this](const store::Answer& answer) {
      if (answer.outcome != store::Outcome::done) return amend(std::nullopt);
      amend(answer.record ? decode_record(*answer.record)
                          : Record{.forgotten = answer.number, .ended = true, .last_table = 0});
    });
  life_.ask(store::Read{life_.claim_.id, 1}, [this](const store::Answer& answer) {
    const auto* row = answer.rows.empty() ? nullptr : &answer.rows.front();
    amend(row != nullptr && row->uid == life_.claim_.uid && row->record ? decode_record(*row->record)
                                                                        : std::nullopt);
  });
}

void DurableLife::Crash::amend(std::optional<Record> record) {
  if (!record) {
    stage = Stage::not_written;
    return;
  }
  CallMemory memory;
  memory.load(*record);
  for (const auto& [call, error] : calls) {
    memory.deduplicate(*call.message.number);
    memory.answer(*call.message.number, error);
  }
  ReminderBook book;
  book.load(std::move(record->reminders));
  for (const auto& key : reminders_) {
    auto failed = book.fail(key, when_);
    in_retry = in_retry || failed.was_retry;
    if (failed.given_up) given_up_.push_back(std::move(*failed.given_up));
  }
  life_.saves_.last =
      std::make_shared<const Bytes>(encode_record(record->state, memory, book.all(), record->lives,
                                                  record->publishers, record->ended, record->last_table));
  auto* const transactions = life_.transactions_.get();
  const bool is_transaction = record->last_table || (transactions != nullptr && transactions->is_used());
  life_.ask(save_request(life_.claim_, life_.saves_.bookmark, life_.saves_.revision + 1,
                         {life_.saves_.last, book.earliest(), record->ended, memory.newest()},
                         is_transaction ? transactions : nullptr),
            [this](const store::Answer& answer) { on_amended(answer); });
}

void DurableLife::Crash::on_amended(const store::Answer& answer) {
  const bool done = answer.outcome == store::Outcome::done;
  stage = done ? Stage::written : Stage::not_written;
  if (!done) return;
  const auto& claim = life_.claim_;
  if (life_.report_save_)
    life_.report_save_({claim.uid, claim.generation, life_.saves_.revision + 1, life_.saves_.last});
  for (const auto& reminder : given_up_)
    life_.reminders_.lose(reminder,
                          "its handler has thrown " + std::to_string(reminder.failures) + " times: " + why_);
}

void DurableLife::describe_crash(protocol::event::WorkerDown& down) const {
  down.in_retry = crash_ && crash_->in_retry;
  down.undone = crash_ && crash_->in_sent_message;
}

bool DurableLife::awaits_store() const {
  if (given_up() || refusal_) return false;
  if (transactions_ && transactions_->inbox.is_postponing()) return true;
  if (crash_ && (crash_->stage == Crash::Stage::awaits_save || crash_->stage == Crash::Stage::writing))
    return true;
  const auto is_owed = [this](const Held& held) {
    return held.revision <= saves_.revision && std::holds_alternative<Action>(held.what);
  };
  return saves_.under_way && std::ranges::any_of(outbox_, is_owed);
}

std::vector<protocol::PostedMessage> DurableLife::undo() {
  outbox_.clear();
  for (auto& [call, error] : crash_ ? std::exchange(crash_->calls, {}) : std::vector<Crash::FailedCall>()) {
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
