// What a DurableTurn does with the messages that come from the store: sent messages, and reminders.
#include "core/base/text/strings.hpp"
#include "core/worker/durable/durable_turn.hpp"
#include "processhub/message.hpp"

namespace processhub::runtime {

namespace {

/// The lead of the store's clock with which the last delayed message in the book was converted.
std::int64_t last_clock_lead(const Reminders& all) {
  const auto after = all.lower_bound(std::string(kSendMessage) + "/:");  // a colon follows all digits
  if (after == all.begin() || std::prev(after)->second.message != kSendMessage) return 0;
  const auto& last = std::prev(after)->second;
  const auto envelope = decode<SendEnvelope>(last.body);
  return envelope && envelope->after_us != 0 ? static_cast<std::int64_t>(envelope->after_us - last.due) : 0;
}

}  // namespace

/// For a delayed message of format 2. Its due time is converted to this node's clock, if possible with the
/// same lead as the one before, so that both keep their order.
void DurableTurn::keep_as_reminder(store::Message& message) {
  auto& inbox = transactions_->inbox;
  const SendEnvelope delayed{message.name, std::move(message.body), message.sent + message.delay,
                             message.tag};
  const auto lead = inbox.clock_lead(last_clock_lead(reminders.book().all()));
  const auto due = std::max<std::int64_t>(static_cast<std::int64_t>(delayed.after_us) - lead, 0);
  // Reminders that are due at once run in the order of their names.
  const auto number = std::to_string(message.number);
  const auto name =
      std::string(kSendMessage) + '/' + std::string(20 - number.size(), '0') + number + '/' + message.tag;
  reminders.set({name, static_cast<std::uint64_t>(due), std::string(kSendMessage), encode(delayed)}, nullptr);
  inbox.take();
}

bool DurableTurn::take_without_handler() {
  auto& inbox = transactions_->inbox;
  auto& message = *inbox.next();
  if (message.delay != 0) return keep_as_reminder(message), true;
  const bool is_retried = message.attempts == 0 && !message.error.empty();  // by an operator
  if (message.tag.starts_with(kUntakenTag) && !is_retried)
    return inbox.give_up("it was confirmed, but no step of the workflow has taken it"), true;
  if (!message.tag.starts_with(kReminderTag)) return false;
  if (is_retried) {
    reminders.set({message.tag, saves.now, message.name, std::move(message.body)}, nullptr);
    return inbox.take(), true;
  }
  const auto error = inbox.reminder_errors.extract(message.tag);
  inbox.give_up(error ? error.mapped() : "a reminder has failed permanently; the log has its error",
                ReminderBook::kMostFailures);
  return true;
}

bool DurableTurn::prepare_sent(HandlerRun& run, const WorkerClass& type, bool has_work_in_memory) {
  auto& inbox = transactions_->inbox;
  auto& sent = *inbox.next();
  auto origin = SentOrigin::parse(sent.origin);
  run.handler = type.find(sent.name);
  if (origin.reply_to) run.reply_to = std::make_shared<const ReplyAddress>(std::move(*origin.reply_to));
  if (!may_begin(run, has_work_in_memory)) return false;
  *run.message = {{sent.name, std::move(sent.body), run.reply_to != nullptr, {}, std::move(origin.caller)}};
  if (const auto trace = trace_in_tag(sent.tag))
    run.message->trace = std::make_shared<const Trace>(trace.with_state(origin.trace_state));
  run.id = tag_without_trace(sent.tag);
  run.waited =
      std::max(Duration(saves.now) + Duration(inbox.clock_lead()) - Duration(sent.sent), Duration(0));
  return true;
}

/// A delayed message that is due goes to the end of the inbox, whose rules then apply to it. So does a
/// reminder that has failed for good, because only a stored message can become a dead letter.
bool DurableTurn::prepare_reminder(HandlerRun& run, const WorkerClass& type) {
  const auto* reminder = reminders.book().find(run.reminder);
  if (reminder == nullptr) return false;  // an earlier handler has cancelled or postponed it
  *run.message = {{reminder->message, reminder->body}};
  run.id = reminders.call_id_of(run.reminder);
  run.handler = type.find(reminder->message);
  run.has_failed = reminder->failures != 0;
  if (auto delayed = reminder->message == kSendMessage ? decode<SendEnvelope>(reminder->body) : Error{}) {
    send_with_save(
        {saves.claim.id, 0, std::move(delayed->tag), std::move(delayed->message), std::move(delayed->body)});
  } else if (reminder->failures < ReminderBook::kMostFailures) {
    return true;
  } else {
    run.misfit = "the reminder '" + shortened(run.reminder.second) + "' has failed " +
                 std::to_string(reminder->failures) + " times: " + reminder->error;
    if (store_format() >= 2) {
      transactions().inbox.reminder_errors[run.id] = *run.misfit;
      send_with_save({saves.claim.id, 0, run.id, storable_text(reminder->message), reminder->body});
    }
  }
  reminders.book().end(run.reminder);
  saves.change();
  return false;
}

void DurableTurn::refuse(const HandlerRun& run, bool awaits_version) {
  if (run.way == HandlerRun::Way::sent)
    return awaits_version ? transactions_->inbox.pause(*run.misfit)
                          : transactions_->inbox.give_up(*run.misfit);
  saves.change();
  if (awaits_version) return reminders.book().skip(run.reminder, saves.now);
  reminders.book().fail(run.reminder, saves.now, *run.misfit);
}

bool DurableTurn::end_reminders() {
  reminders.has_timer_fired = false;
  return reminders.book().has_skipped();
}

std::optional<Duration> DurableTurn::plan_stored_work() {
  constexpr auto kNothingDue = UINT64_MAX;
  constexpr Duration kLongestWait = std::chrono::hours(24);  // the wall clock drifts from that of timers
  auto due = reminders.has_timer_fired ? kNothingDue : reminders.book().next().value_or(kNothingDue);
  if (transactions_ && !closed()) {
    auto& inbox = transactions_->inbox;
    if (inbox.begin_read()) inbox.read_page();
    due = std::min(due, inbox.retry_at().value_or(kNothingDue));
  }
  if (due == kNothingDue) return std::nullopt;
  return std::clamp(Duration(due) - Duration(wall_clock()), Duration(0), kLongestWait);
}

}  // namespace processhub::runtime
