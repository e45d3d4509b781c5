#include "core/worker/durable/failure_record.hpp"

#include "core/base/mutation.hpp"

namespace processhub::runtime {

FailureRecord::FailureRecord(Saves& saves, Failures failures, bool is_transaction)
    : saves_(saves), failures_(std::move(failures)), is_transaction_(is_transaction) {
  const bool has_calls = !failures_.calls.empty() && !mutated(Mutation::forgets_thrown_calls);
  if ((!has_calls && failures_.reminders.empty() && !failures_.answered) ||
      (!saves.has_record() && !saves.is_entity()))
    stage_ = Stage::written;
}

void FailureRecord::write() {
  if (stage_ != Stage::awaits_save || saves_.is_under_way()) return;
  const bool is_stored =
      saves_.refusal() == nullptr && (saves_.done() == saves_.begun() || failures_.is_rejection);
  stage_ = is_stored ? Stage::writing : Stage::not_written;
  if (!is_stored) return;
  saves_.read([this](std::optional<Record> record, std::uint64_t revision) {
    // A late copy of a rejected save may have been taken after all.
    if (record && (!failures_.is_rejection || revision == saves_.done())) return amend(std::move(*record));
    stage_ = Stage::not_written;
  });
}

void FailureRecord::amend(Record record) {
  CallMemory memory;
  memory.on_time(saves_.now);
  memory.load(record);
  for (const auto& call : failures_.calls) {
    memory.deduplicate(*call.message.number);
    memory.answer(*call.message.number, failures_.error);
  }
  ReminderBook book;
  book.load(std::move(record.reminders));
  for (const auto& key : failures_.reminders)
    was_retry_ = book.fail(key, saves_.now, failures_.why) > 1 || was_retry_;
  if ((!failures_.keys.empty() || failures_.answered) && !record.last_table) record.last_table = 0;
  auto bytes =
      std::make_shared<const Bytes>(encode_record(record.state, memory, book, record.lives, record.publishers,
                                                  record.ended, record.last_table, record.view_shape));
  store::Changes changes{std::move(bytes), book.earliest(), record.ended, memory.newest()};
  changes.keys = std::move(failures_.keys);
  if (const auto& answered = failures_.answered) {
    changes.taken = {answered->taken};
    changes.sent = {answered->answer};
  }
  saves_.amend(std::move(changes), is_transaction_ || record.last_table, [this](bool stored) {
    stage_ = stored ? Stage::written : Stage::not_written;
    if (const auto& answered = failures_.answered; answered && stored)
      answered->ring(answered->answer.receiver);
  });
}

std::vector<UnsavedMessage> FailureRecord::finish() {
  auto calls = std::exchange(failures_.calls, {});
  if (stage_ != Stage::written) return calls;
  for (const auto& call : calls) call.reply->finish(failures_.error);
  return {};
}

}  // namespace processhub::runtime
