// What a turn does with the messages that come from the store: sent messages, and reminders.
#include "core/base/text/strings.hpp"
#include "core/worker/worker_turn.hpp"

namespace processhub::runtime {

namespace {

bool has_other_version(const WorkerCell& cell, const std::string& message) {
  const auto& engine = cell.engine();
  return engine.members().has_other_version(*cell.worker_class(), message, engine.executor().now());
}

void report_dead_reminder(WorkerCell& cell, const HandlerRun& run) {
  const bool is_kept = cell.durable()->store_format() >= 2;
  cell.engine().report(protocol::LogLevel::error,
                       cell.describe() + ": " + *run.misfit +
                           (is_kept ? "" : "; it is dropped, because the store has format 1"));
  if (!is_kept) cell.engine().discard(cell.id(), *run.message, {ErrorCode::worker_crashed, *run.misfit});
}

/// A node that has restarted may not have seen the version that has sent a message, and that version may
/// return.
bool may_be_of_unseen_version(bool has_handler, Duration waited, Duration uptime) {
  return waited > uptime || (!has_handler && uptime < std::chrono::minutes(1));
}

void refuse_sent(WorkerCell& cell, const HandlerRun& run) {
  const auto& message = run.message->message;
  const bool waits = has_other_version(cell, message);
  if (!waits && may_be_of_unseen_version(run.handler != nullptr, run.waited, cell.engine().uptime()))
    return cell.durable()->inbox().fail(*run.misfit);
  cell.durable()->refuse(run, waits);
  if (!waits) return;
  raise_concern(cell, WorkerConcerns::message_waits,
                {"messages_need_upgrade", false,
                 "the sent message '" + message +
                     "' waits for a node that can handle it, and holds back the later ones",
                 "finish the upgrade; hubctl messages shows why this node cannot"});
}

/// Some version of the class has set the reminder, so one without a handler always waits.
void refuse_reminder(WorkerCell& cell, const HandlerRun& run) {
  const auto& message = run.message->message;
  const auto what =
      "the reminder '" + shortened(run.reminder.second) + "' with the message '" + shortened(message) + "'";
  const bool waits = run.handler == nullptr || has_other_version(cell, message);
  cell.durable()->refuse(run, waits);
  if (!waits) return cell.engine().warn(cell.describe() + ": " + what + " has failed: " + *run.misfit);
  raise_concern(
      cell, WorkerConcerns::reminder_waits,
      {"reminders_need_upgrade", false, what + " waits for a node that can handle it: " + *run.misfit,
       "finish the upgrade; if the message was removed on purpose, call forget_reminder in on_start"});
}

}  // namespace

/// For a limited time, so that it starves no other source.
WorkerTurn::Step WorkerTurn::run_inbox(DurableTurn& durable) {
  if (!durable.uses_transactions()) return Step::done;
  if (durable.is_inbox_idle())
    return engine_.concerns().clear(WorkerConcerns::message_waits, cell_->serial()), Step::done;
  const auto until = engine_.executor().steady_now() + kLongTurn;
  for (std::uint32_t count = 0; count < engine_.limits().turn_batch; ++count) {
    if (!cell_->takes_stored_work() || engine_.closing() || !durable.has_sent_message()) break;
    if (!engine_.gate().may_run() || engine_.executor().steady_now() > until) break;
    if (durable.take_without_handler()) continue;
    protocol::PostedMessage message;
    HandlerRun run{.way = HandlerRun::Way::sent, .message = &message};
    if (!durable.prepare_sent(run, *cell_->worker_class(), cell_->has_work_in_memory())) break;
    if (const auto step = run_stored(run); step != Step::done) return step;
    if (run.misfit)
      refuse_sent(*cell_, run);
    else
      engine_.concerns().clear(WorkerConcerns::message_waits, cell_->serial());
  }
  return Step::done;
}

WorkerTurn::Step WorkerTurn::run_reminders(DurableTurn& durable) {
  if (!durable.has_timer_fired() || !cell_->takes_stored_work()) return Step::done;
  constexpr std::size_t kMost = 256;
  const auto before = handled_;
  const auto due = durable.due_reminders(kMost);
  for (const auto& key : due) {
    if (runner_->others_wait != nullptr ? has_had_its_share(handled_ - before)
                                        : handled_ != before && took_long(engine_.executor().now()))
      return Step::done;
    if (!cell_->takes_stored_work() || engine_.closing() || !engine_.gate().may_run()) return Step::done;
    protocol::PostedMessage message;
    HandlerRun run{.way = HandlerRun::Way::reminder, .message = &message, .reminder = key};
    if (!durable.prepare_reminder(run, *cell_->worker_class())) {
      if (run.misfit) report_dead_reminder(*cell_, run);
      continue;
    }
    if (!cell_->may_begin(run)) return Step::done;
    if (const auto step = run_stored(run); step != Step::done) return step;
    if (run.misfit) refuse_reminder(*cell_, run);
  }
  if (due.size() == kMost) return Step::done;  // the next turn goes on
  if (!durable.end_reminders()) engine_.concerns().clear(WorkerConcerns::reminder_waits, cell_->serial());
  return Step::done;
}

WorkerTurn::Step WorkerTurn::run_stored(HandlerRun& run) {
  if (run.handler == nullptr && cell_->worker_class()->raw == nullptr) {
    run.misfit = "the class has no handler for it; it has: " +
                 listed(cell_->worker_class()->handlers, std::mem_fn(&HandlerEntry::name));
    return Step::done;
  }
  ++handled_;
  began_ = true;
  bool fine = true;
  const auto step = user_code("a handler", [&] { fine = run_handler(run); });
  return step == Step::done && !fine ? Step::crashed : step;
}

}  // namespace processhub::runtime
