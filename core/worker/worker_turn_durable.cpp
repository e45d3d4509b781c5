// Runs the code of a durable worker, as its DurableTurn directs.
#include "core/api/error_text.hpp"
#include "core/worker/transitions.hpp"
#include "core/worker/unawaited_reply.hpp"
#include "core/worker/worker_turn.hpp"

namespace processhub::runtime {

namespace {

bool has_deferred_work(WorkerCell& cell) {
  const auto* exclusive = cell.existing_exclusive_handlers();
  if (exclusive == nullptr || exclusive->deferred.empty()) return false;
  const auto* open = cell.durable()->open_transaction();
  return (open == nullptr || !open->isolates) && !cell.stopping && cell.ending() == nullptr &&
         !cell.durable()->full();
}

/// See Inbox::set_cutoff(). A sent message that cannot be handled now holds up no call.
bool inbox_goes_first(WorkerCell& cell) {
  auto& durable = *cell.durable();
  return durable.is_inbox_behind_cutoff() && durable.has_sent_message() && cell.takes_stored_work();
}

/// Its state has been restored.
void undo_in_place(WorkerCell& cell, const Transaction& open) {
  const bool had_callbacks = cell.drop_callbacks_of(open.run);
  cell.durable()->undo_in_place(cell.setup().hosted ? had_callbacks
                                                    : cell.coroutines() > open.snapshot->coroutines);
}

void add_wait_in_store(Measured& measured, Duration waited) {
  measured.rough.queued = measured.rough.began - waited;
  if (!measured.timing) return;
  measured.timing->queued = measured.timing->began - waited;
  measured.timing->is_wait_sampled = true;
}

}  // namespace

/// Nothing: the turn goes on.
std::optional<TurnEnd> WorkerTurn::begin_durable_turn(DurableTurn& durable) {
  using protocol::WorkerExit;
  using Opening = DurableTurn::Opening;
  const auto opening = durable.open(cell_->begun.up, cell_->stopping, cell_->worker_class());
  if (opening == Opening::run) return std::nullopt;
  if (opening == Opening::wait) return release_turn(cell_, {}), TurnEnd::again;
  if (opening == Opening::rejected)
    return cell_->end_with(WorkerExit::crashed, durable.rejection()), finish_turn();
  if (opening == Opening::only_retries) return answer_retries();
  if (opening == Opening::had_ended) return end_activation({WorkerExit::erase_self}, false);
  if (opening == Opening::needless)
    return end_activation({.exit = WorkerExit::finished, .is_routine = true}, false);
  const bool calls_on_stop = opening == Opening::erased && cell_->ending() == nullptr &&
                             cell_->teardown() < protocol::effect::Teardown::destructor_only;
  return end_activation({WorkerExit::displaced}, calls_on_stop);
}

/// An activation without an object. It comes up to get its mail, and leaves all else to the next one.
TurnEnd WorkerTurn::answer_retries() {
  if (!cell_->begun.up) return mark_up(*cell_), release_turn(cell_, {}), TurnEnd::again;
  MailQueue others;
  for (auto batch = cell_->turn().unload_batch(); auto item = batch.pop_front();) {
    auto* message = std::get_if<protocol::PostedMessage>(&item->work);
    if (message == nullptr) continue;
    if (auto answer = cell_->durable()->answer_to_retry(
            {message->message, message->number, message->call_key()}, cell_->worker_class()))
      answer_now(engine_.port(), *message, std::move(*answer));
    else
      others.push_back(std::move(item));
  }
  cell_->turn().put_back(std::move(others));
  return end_activation({.exit = protocol::WorkerExit::finished, .is_routine = true}, false);
}

WorkerTurn::Step WorkerTurn::run_sources(DurableTurn& durable) {
  auto step = run_deferred();
  if (step != Step::done || durable.full()) return step;
  if (cell_->activity()->is_exclusive() || durable.open_transaction() != nullptr) return run_batch();
  if (durable.dormancy_report != DurableTurn::Report::none) return report_dormancy(durable);
  for (int offset = 0; offset < DurableTurn::kSources; ++offset) {
    const auto source = durable.source_at(offset);
    if (source == DurableTurn::from_mailbox && inbox_goes_first(*cell_)) continue;
    const auto before = handled_;
    step = source == DurableTurn::from_mailbox ? run_batch()
           : source == DurableTurn::from_inbox ? run_inbox(durable)
                                               : run_reminders(durable);
    if (step != Step::done) break;
    if (handled_ != before && offset + 1 < DurableTurn::kSources) begin_share();
    if (!was_exclusive_ && !cell_->activity()->is_exclusive() && !durable.full()) continue;
    durable.on_held_up(source, handled_ != before);
    break;
  }
  return step;
}

/// The report is first in the mailbox, and the inbox and the reminders wait for it too.
WorkerTurn::Step WorkerTurn::report_dormancy(DurableTurn& durable) {
  if (std::exchange(durable.dormancy_report, DurableTurn::Report::queued) == DurableTurn::Report::owed) {
    protocol::PostedMessage report;
    report.message = Missed::ph_name;
    report.shared =
        std::make_shared<const TopicMessage>(TopicMessage{.body = encode(Missed{.reliable = true})});
    cell_->turn().put_back(MailQueue(std::make_unique<MailItem>(MailItem{.work = std::move(report)})));
  }
  const auto before = handled_;
  const auto step = run_batch();
  if (handled_ != before) durable.dormancy_report = DurableTurn::Report::none;
  return step;
}

/// Before any new message, so that one transaction after another cannot starve the other handlers.
WorkerTurn::Step WorkerTurn::run_deferred() {
  while (has_deferred_work(*cell_) && engine_.gate().may_run() && !engine_.closing()) {
    const auto item = cell_->exclusive_handlers().deferred.pop_front();
    bool fine = true;
    began_ = true;
    const auto step = user_code("a continuation", [&] { fine = run_item(*item); });
    if (step != Step::done || !fine) return step == Step::done ? Step::crashed : step;
  }
  return Step::done;
}

/// In user code. False: the handler has thrown.
bool WorkerTurn::run_handler(HandlerRun& run) {
  auto& durable = *cell_->durable();
  auto& message = *run.message;
  const bool takes_snapshot =
      run.is_transaction() && durable.needs_snapshot(run, cell_->has_work_in_memory());
  note_handled(message, run.way == HandlerRun::Way::sent);
  auto measured = measure(message, run.handler);
  if (run.waited > Duration(0)) add_wait_in_store(measured, run.waited);
  const TraceScope scope(measured.timing ? measured.timing->trace : Trace());
  std::shared_ptr<CallerReply> caller;
  if (run.way == HandlerRun::Way::call) {
    run.reply = caller =
        std::make_shared<CallerReply>(engine_.port(), cell_, message.reply, &engine_.executor());
    caller->measure(measured);
    if (!cell_->begin_call(caller))
      return caller->finish({ErrorCode::stopped, cell_->describe() + " was abandoned"}), true;
    cell_->turn().end_call();
  }
  const bool is_admitted = durable.admit(run);
  if (run.key_use) engine_.counters().keyed_call(*run.key_use);
  if (!is_admitted) {
    if (caller && !caller->done()) durable.keep(run);  // the next activation may have to answer
    return true;
  }
  durable.begin(run);
  running_code.handler = run.number;
  const bool answers = run.ends_with_answer();
  Delivery delivery{message.message, message.content(), message.named_reply, nullptr};
  delivery.outcome_only = !caller && !run.reply_to;
  if (answers) delivery.reply = durable.reply_of(run);
  if (!caller && run.handler != nullptr && answers)
    delivery.reply =
        std::make_shared<UnawaitedReply>(cell_, run.way, *run.handler, measured, std::move(delivery.reply));
  if (message.topic() != nullptr) cell_->begin_publication(message.shared);
  const auto* place = run.way == HandlerRun::Way::reminder ? "a reminder" : "a handler";
  const bool fine = invoke(place, message, run.handler, delivery, run.is_transaction(), [&] {
    if (durable.behind()) cell_->catch_up();
    if (takes_snapshot) durable.take_snapshot(cell_->record(), cell_->coroutines());
  });
  if (delivery.refused) report_failure(*cell_, run.way, message.message, *delivery.refused);
  if (message.topic() != nullptr) cell_->end_publication();
  if (fine && delivery.reply) delivery.reply->finish({ErrorCode::no_reply, "the handler did not answer"});
  if (fine && !answers)
    durable.end(run.number, delivery.refused ? Result<Bytes>(*delivery.refused) : Bytes());
  durable.on_returned();
  if (!fine && !run.is_from_store() && give_back(message, caller.get())) return false;
  if (!caller) end_cast(measured, run.handler, fine, delivery.refused);
  if (!fine && !run.call && caller)
    caller->finish({ErrorCode::worker_crashed, cell_->describe() + kCrashedBecause + why_});
  if (!run.is_from_store() && (fine || run.call)) durable.keep(run);
  return fine;
}

/// At the end of a turn. A transaction that has returned an error is undone by recreating the worker. If that
/// would destroy other work, only its state is restored now.
WorkerTurn::Step WorkerTurn::settle_transaction(DurableTurn& durable) {
  using protocol::WorkerExit;
  if (const auto* ending = cell_->ending(); ending != nullptr && ending->exit == WorkerExit::crashed)
    return Step::done;
  const auto* open = durable.open_transaction();
  if (open != nullptr && cell_->activity()->is_interrupted) {
    durable.interrupt();
    cell_->end_with(WorkerExit::crashed, open->failure->message);
  } else if (open != nullptr && open->failure) {
    auto step = Step::crashed;
    if (open->snapshot && !cell_->stopping && cell_->ending() == nullptr) {
      if (!durable.prepare_restore()) return Step::done;
      step = user_code("load_state", [&] { cell_->restore(Bytes(open->snapshot->state)); });
    }
    if (step == Step::given_up) return step;
    step == Step::done && open->snapshot
        ? undo_in_place(*cell_, *open)
        : cell_->end_with(WorkerExit::crashed, returned_error_text(*open->failure));
  } else if (open != nullptr && cell_->ending() != nullptr) {
    cell_->end_with(WorkerExit::crashed, "the worker ended itself before the handler had ended");
  } else if (durable.has_undone_in_place() && cell_->ending() == nullptr && !cell_->stopping &&
             durable.is_due_for_recreation(cell_->has_work_in_memory())) {
    cell_->end_routinely(WorkerExit::crashed);
  }
  if (cell_->has_stored_work() || has_deferred_work(*cell_)) durable.post([] {});
  return Step::done;
}

}  // namespace processhub::runtime
