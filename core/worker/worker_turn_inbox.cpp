// What a turn does with the messages that come from the store: sent messages, and reminders.
#include "core/api/sending.hpp"
#include "core/base/text/strings.hpp"
#include "core/worker/worker_turn.hpp"
#include "processhub/message.hpp"

namespace processhub::runtime {

namespace {

std::string no_handler_text(const WorkerClass& type) {
  return "the class has no handler for it; it has: " +
         listed(type.handlers, std::mem_fn(&HandlerEntry::name));
}

bool has_other_version(const WorkerCell& cell, const std::string& message) {
  const auto& engine = cell.engine();
  return engine.members().has_other_version(*cell.worker_class(), message, engine.executor().now());
}

/// The lead of the store's clock with which the last delayed message in the book was converted.
std::int64_t last_clock_lead(const Reminders& all) {
  const auto after = all.lower_bound(std::string(kSendMessage) + "/:");  // a colon follows all digits
  if (after == all.begin() || std::prev(after)->second.message != kSendMessage) return 0;
  const auto& last = std::prev(after)->second;
  const auto envelope = decode<SendEnvelope>(last.body);
  return envelope && envelope->after_us != 0 ? static_cast<std::int64_t>(envelope->after_us - last.due) : 0;
}

/// For a delayed message of format 2. Its due time is converted to this node's clock, if possible with the
/// same lead as the one before, so that both keep their order.
void keep_as_reminder(Durable& durable, Inbox& inbox, store::Message& message) {
  const SendEnvelope delayed{message.name, std::move(message.body), message.sent + message.delay,
                             message.tag};
  const auto lead = inbox.clock_lead(last_clock_lead(durable.reminders.book().all()));
  const auto due = std::max<std::int64_t>(static_cast<std::int64_t>(delayed.after_us) - lead, 0);
  // Reminders that are due at once run in the order of their names.
  const auto number = std::to_string(message.number);
  const auto name =
      std::string(kSendMessage) + '/' + std::string(20 - number.size(), '0') + number + '/' + message.tag;
  durable.reminders.set({name, static_cast<std::uint64_t>(due), std::string(kSendMessage), encode(delayed)},
                        nullptr);
  inbox.take();
}

/// True: the head of the inbox is a delayed message, or a reminder on its way to or from the dead letters.
bool takes_without_handler(Durable& durable, Inbox& inbox, store::Message& message) {
  if (message.delay != 0) return keep_as_reminder(durable, inbox, message), true;
  if (!message.tag.starts_with(kReminderTag)) return false;
  if (message.attempts == 0 && !message.error.empty()) {  // an operator has retried it
    durable.reminders.set({message.tag, durable.saves.now, message.name, std::move(message.body)}, nullptr);
    return inbox.take(), true;
  }
  const auto error = inbox.reminder_errors.extract(message.tag);
  inbox.give_up(error ? error.mapped() : "a reminder has failed permanently; the log has its error",
                ReminderBook::kMostFailures);
  return true;
}

/// A delayed message that is due goes to the end of the inbox, whose rules then apply to it. So does a
/// reminder that has failed for good, because only a stored message can become a dead letter. False: it is
/// neither.
bool moves_to_inbox(WorkerCell& cell, const ReminderBook::Key& key, const Reminder& reminder) {
  auto& durable = *cell.durable();
  if (auto delayed = reminder.message == kSendMessage ? decode<SendEnvelope>(reminder.body) : Error{}) {
    durable.send_with_save(
        {cell.id(), 0, std::move(delayed->tag), std::move(delayed->message), std::move(delayed->body)});
    return true;
  }
  if (reminder.failures < ReminderBook::kMostFailures) return false;
  const auto why = "the reminder '" + shortened(key.second) + "' has failed " +
                   std::to_string(reminder.failures) + " times: " + reminder.error;
  const bool is_kept = durable.saves.store().format() >= 2;
  cell.engine().report(
      protocol::LogLevel::error,
      cell.describe() + ": " + why + (is_kept ? "" : "; it is dropped, because the store has format 1"));
  if (is_kept) {
    const auto tag = durable.reminders.call_id_of(key);
    durable.transactions().inbox.reminder_errors[tag] = why;
    durable.send_with_save({cell.id(), 0, tag, storable_text(reminder.message), reminder.body});
  } else {
    protocol::PostedMessage lost{{reminder.message}};
    cell.engine().discard(cell, lost, {ErrorCode::worker_crashed, why});
  }
  return true;
}

void refuse_sent(WorkerCell& cell, Inbox& inbox, const std::string& message, const std::string& why) {
  if (!has_other_version(cell, message)) return inbox.fail(why);
  inbox.pause(why);
  cell.engine().raise(WorkerConcerns::message_waits, cell,
                      {"messages_need_upgrade", false,
                       "the sent message '" + message +
                           "' waits for a node that can handle it, and holds back the later ones",
                       "finish the upgrade; hubctl messages shows why this node cannot"});
}

/// Some version of the class has set the reminder, so one without a handler always waits.
void refuse_reminder(WorkerCell& cell, const HandlerRun& run) {
  auto& durable = *cell.durable();
  const auto& message = run.message->message;
  const auto what =
      "the reminder '" + shortened(run.reminder.second) + "' with the message '" + shortened(message) + "'";
  durable.saves.change();
  if (run.handler != nullptr && !has_other_version(cell, message)) {
    cell.engine().warn(cell.describe() + ": " + what + " has failed: " + *run.misfit);
    durable.reminders.book().fail(run.reminder, durable.saves.now, *run.misfit);
    return;
  }
  durable.reminders.book().skip(run.reminder, durable.saves.now);
  cell.engine().raise(
      WorkerConcerns::reminder_waits, cell,
      {"reminders_need_upgrade", false, what + " waits for a node that can handle it: " + *run.misfit,
       "finish the upgrade; if the message was removed on purpose, call forget_reminder in on_start"});
}

}  // namespace

/// For a limited time, so that it starves no other source.
WorkerTurn::Step WorkerTurn::run_inbox(Durable& durable) {
  constexpr std::chrono::milliseconds kShare{1};
  if (durable.existing_transactions() == nullptr) return Step::done;
  auto& inbox = durable.transactions().inbox;
  if (inbox.is_idle())
    return engine_.concerns().clear(WorkerConcerns::message_waits, cell_->serial()), Step::done;
  const auto until = engine_.executor().steady_now() + kShare;
  for (std::uint32_t count = 0; count < engine_.limits().turn_batch; ++count) {
    auto* sent = cell_->takes_stored_work() && !engine_.closing() ? inbox.next() : nullptr;
    if (sent == nullptr || !engine_.gate().may_run() || engine_.executor().steady_now() > until) break;
    if (takes_without_handler(durable, inbox, *sent)) continue;
    protocol::PostedMessage message{{sent->name}};
    HandlerRun run{HandlerRun::Way::sent, cell_->worker_class()->find(sent->name), &message,
                   tag_without_trace(sent->tag)};
    auto origin = SentOrigin::parse(sent->origin);
    if (origin.reply_to) run.reply_to = std::make_shared<const ReplyAddress>(std::move(*origin.reply_to));
    if (!cell_->may_begin(run)) break;
    message.body = std::move(sent->body);
    message.named_reply = run.reply_to != nullptr;
    message.caller = std::move(origin.caller);
    if (const auto trace = trace_in_tag(sent->tag))
      message.trace = std::make_shared<const Trace>(trace.with_state(origin.trace_state));
    run.waited = std::max(Duration(durable.saves.now) + Duration(inbox.clock_lead()) - Duration(sent->sent),
                          Duration(0));
    if (const auto step = run_stored(run); step != Step::done) return step;
    if (run.misfit)
      refuse_sent(*cell_, inbox, message.message, *run.misfit);
    else
      engine_.concerns().clear(WorkerConcerns::message_waits, cell_->serial());
  }
  return Step::done;
}

/// A handler may cancel or postpone the reminders behind its own.
WorkerTurn::Step WorkerTurn::run_reminders(Durable& durable) {
  if (!durable.reminders.has_timer_fired || !cell_->takes_stored_work()) return Step::done;
  auto& book = durable.reminders.book();
  const auto before = handled_;
  for (const auto& key : book.due(cell_->wall_clock())) {
    if (runner_->others_wait != nullptr && has_had_its_share(handled_ - before)) return Step::done;
    if (!cell_->takes_stored_work() || engine_.closing() || !engine_.gate().may_run()) return Step::done;
    const auto* reminder = book.find(key);
    if (reminder == nullptr) continue;
    if (moves_to_inbox(*cell_, key, *reminder)) {
      book.end(key);
      durable.saves.change();
      continue;
    }
    protocol::PostedMessage message{{reminder->message, reminder->body}};
    HandlerRun run{HandlerRun::Way::reminder, cell_->worker_class()->find(message.message), &message,
                   durable.reminders.call_id_of(key)};
    run.reminder = key;
    if (!cell_->may_begin(run)) return Step::done;
    if (const auto step = run_stored(run); step != Step::done) return step;
    if (run.misfit) refuse_reminder(*cell_, run);
  }
  if (!book.has_skipped()) engine_.concerns().clear(WorkerConcerns::reminder_waits, cell_->serial());
  durable.reminders.has_timer_fired = false;
  return Step::done;
}

WorkerTurn::Step WorkerTurn::run_stored(HandlerRun& run) {
  if (run.handler == nullptr && cell_->worker_class()->raw == nullptr) {
    run.misfit = no_handler_text(*cell_->worker_class());
    return Step::done;
  }
  ++handled_;
  began_ = true;
  bool fine = true;
  const auto step = user_code("a handler", [&] { fine = run_handler(run); });
  return step == Step::done && !fine ? Step::crashed : step;
}

}  // namespace processhub::runtime
