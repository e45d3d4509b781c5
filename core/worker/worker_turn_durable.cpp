// What a turn does differently for a durable worker: its three sources of messages take turns, and each
// handler is a HandlerRun, which may be a transaction.
#include "core/base/mutation.hpp"
#include "core/worker/transitions.hpp"
#include "core/worker/unawaited_reply.hpp"
#include "core/worker/worker_turn.hpp"

namespace processhub::runtime {

namespace {

bool has_deferred_work(WorkerCell& cell) {
  const auto* exclusive = cell.existing_exclusive_handlers();
  if (exclusive == nullptr || exclusive->deferred.empty()) return false;
  const auto* open = cell.durable()->handlers.transaction();
  return (open == nullptr || !open->isolates) && !cell.stopping && cell.ending() == nullptr &&
         !cell.durable()->full();
}

std::optional<Result<Bytes>> answer_to_retry(const WorkerCell& cell, const std::string& message,
                                             const protocol::CallNumberPtr& call, const CallKey& key) {
  if (message == kRebuildView) return Bytes(1, '\xc0');  // msgpack nil
  if (!call) return std::nullopt;
  return cell.durable()->messages.known_answer(*call, key, cell.worker_class()->find(message));
}

/// False: it ends when its handler returns.
bool ends_with_answer(const HandlerRun& run) {
  return run.way == HandlerRun::Way::call || run.is_transaction() || run.answers_later();
}

/// Its state has been restored. Only the end of the object destroys a coroutine that the handler has spawned.
void undo_in_place(WorkerCell& cell) {
  auto& durable = *cell.durable();
  const auto& open = *durable.handlers.transaction();
  const bool had_callbacks = cell.drop_callbacks_of(open.run);
  const bool leaves_coroutines =
      cell.setup().hosted ? had_callbacks : cell.coroutines() > open.snapshot->coroutines;
  durable.must_be_recreated = durable.must_be_recreated || leaves_coroutines || !open.is_marked;
  durable.undo_transaction();
}

/// After an undo in place, for the members outside its state.
bool is_due_for_recreation(const WorkerCell& cell) {
  const auto& durable = *cell.durable();
  if (!durable.handlers.any_undone() || durable.handlers.any_suspended() || !durable.safe()) return false;
  return cell.ending() == nullptr && !cell.stopping &&
         (durable.must_be_recreated || !cell.has_work_in_memory());
}

void add_wait_in_store(Measured& measured, Duration waited) {
  measured.rough.queued = measured.rough.began - waited;
  if (!measured.timing) return;
  measured.timing->queued = measured.timing->began - waited;
  measured.timing->is_wait_sampled = true;
}

}  // namespace

/// Nothing: the turn goes on. Only a new message begins a new entity, so a doorbell or a retry runs none of
/// its code.
std::optional<TurnEnd> WorkerTurn::begin_durable_turn(Durable& durable) {
  durable.saves.now = cell_->wall_clock();
  durable.saves.tasks->run();
  if (const auto* refusal = durable.saves.refusal()) {
    const bool is_stopped = refusal->outcome == store::Outcome::erased && !cell_->setup().entity &&
                            cell_->ending() == nullptr &&
                            cell_->teardown() < protocol::effect::Teardown::destructor_only;
    return end_activation({protocol::WorkerExit::displaced, {}}, is_stopped);
  }
  if (durable.has_ended_child() && !cell_->begun.up)
    return end_activation({protocol::WorkerExit::stop_self, {}}, false);
  const auto* transactions = durable.existing_transactions();
  if (transactions == nullptr || cell_->stopping) return std::nullopt;
  const auto* cause = durable.cause.get();
  const bool is_rung =
      cause != nullptr && cause->message == kDoorbell && !mutated(Mutation::doorbells_begin_entities);
  if (transactions->is_loading() || (!cell_->begun.up && durable.awaits_claim()))
    return release_turn(cell_, {}), TurnEnd::again;
  if (cause == nullptr) return std::nullopt;
  if (durable.is_new_entity() && is_rung && transactions->inbox.is_idle())
    return end_activation({.exit = protocol::WorkerExit::finished, .is_routine = true}, false);
  if (const auto& key = cause->key.name; key && durable.is_new_entity()) {
    auto& keys = durable.keys();
    if (!keys.is_reading() && !keys.is_looked_up(*key)) keys.look_up({key});
    if (keys.is_reading()) return release_turn(cell_, {}), TurnEnd::again;
  }
  if (durable.is_new_entity() && answer_to_retry(*cell_, cause->message, cause->call, cause->key))
    return answer_retries();
  if (cause->message == kStopEntity)
    durable.expects_stop_until = engine_.executor().steady_now() + std::chrono::seconds(1);
  durable.cause = nullptr;
  return std::nullopt;
}

/// An activation without an object. It comes up to get its mail, and leaves all else to the next one.
TurnEnd WorkerTurn::answer_retries() {
  if (!cell_->begun.up) return mark_up(*cell_), release_turn(cell_, {}), TurnEnd::again;
  MailQueue others;
  for (auto batch = cell_->turn().unload_batch(); auto item = batch.pop_front();) {
    auto* message = std::get_if<protocol::PostedMessage>(&item->work);
    if (message == nullptr) continue;
    if (auto answer = answer_to_retry(*cell_, message->message, message->number, message->call_key()))
      answer_now(engine_.port(), *message, std::move(*answer));
    else
      others.push_back(std::move(item));
  }
  cell_->turn().put_back(std::move(others));
  return end_activation({.exit = protocol::WorkerExit::finished, .is_routine = true}, false);
}

/// A source that makes the worker wait goes last in the next turn, or first if it has not got to its message.
WorkerTurn::Step WorkerTurn::run_sources(Durable& durable) {
  auto step = run_deferred();
  if (step != Step::done || durable.full()) return step;
  if (cell_->activity()->is_exclusive() || durable.handlers.transaction() != nullptr) return run_batch();
  if (mutated(Mutation::mailbox_goes_first)) durable.first_source = Durable::from_mailbox;
  for (int offset = 0; offset < Durable::kSources; ++offset) {
    const int source = (durable.first_source + offset) % Durable::kSources;
    const auto before = handled_;
    step = source == Durable::from_mailbox ? run_batch()
           : source == Durable::from_inbox ? run_inbox(durable)
                                           : run_reminders(durable);
    if (step != Step::done) break;
    if (!was_exclusive_ && !cell_->activity()->is_exclusive() && !durable.full()) continue;
    durable.first_source =
        static_cast<std::uint8_t>((source + (handled_ != before ? 1 : 0)) % Durable::kSources);
    break;
  }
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
  // An undo in place discards all unsaved table entries and output, so none may belong to earlier messages.
  const bool takes_snapshot =
      run.is_transaction() && durable.needs_snapshot(run, cell_->has_work_in_memory());
  PH_CHECK(!takes_snapshot || durable.safe() || mutated(Mutation::undoes_unsaved_neighbours));
  note_handled(message);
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
  const bool is_admitted = run.is_from_store() || durable.messages.admit(run);
  if (run.key_use) engine_.counters().keyed_call(*run.key_use);
  if (!is_admitted) {
    if (caller && !caller->done()) durable.messages.keep(run);  // the next activation may have to answer
    return true;
  }
  durable.begin(run);
  running_code.handler = run.number;
  const bool answers = ends_with_answer(run);
  Delivery delivery{message.message,
                    message.body,
                    message.named_reply,
                    answers ? durable.reply_of(run) : nullptr,
                    {},
                    !caller && !run.reply_to};
  if (!caller && run.handler != nullptr && answers)
    delivery.reply =
        std::make_shared<UnawaitedReply>(cell_, run.way, *run.handler, measured, durable.reply_of(run));
  if (message.topic) cell_->set_topic(message.topic);
  const auto* place = run.way == HandlerRun::Way::reminder ? "a reminder" : "a handler";
  const bool fine = invoke(place, message, run.handler, delivery, run.is_transaction(), [&] {
    if (durable.behind()) cell_->catch_up();
    if (takes_snapshot)
      durable.handlers.transaction()->snapshot = std::make_unique<Transaction::Snapshot>(
          Transaction::Snapshot{cell_->record(), durable.reminders.book(), cell_->coroutines()});
  });
  if (message.topic) cell_->set_topic(nullptr);
  if (delivery.refused) report_failure(*cell_, run.way, message.message, *delivery.refused);
  if (fine && delivery.reply) delivery.reply->finish({ErrorCode::no_reply, "the handler did not answer"});
  if (fine && !answers)
    durable.end(run.number, delivery.refused ? Result<Bytes>(*delivery.refused) : Bytes());
  durable.handlers.on_returned();
  if (!fine && !run.is_from_store() && give_back(message, caller.get())) return false;
  if (!caller) end_cast(measured, run.handler, fine, delivery.refused);
  if (!fine && !run.call && caller)
    caller->finish({ErrorCode::worker_crashed, cell_->describe() + " crashed: " + why_});
  if (!run.is_from_store() && (fine || run.call)) durable.messages.keep(run);
  return fine;
}

/// At the end of a turn. A transaction that has returned an error is undone by recreating the worker. If that
/// would destroy other work, only its state is restored now.
WorkerTurn::Step WorkerTurn::settle_transaction(Durable& durable) {
  using protocol::WorkerExit;
  if (const auto* ending = cell_->ending(); ending != nullptr && ending->exit == WorkerExit::crashed)
    return Step::done;
  auto* const open = durable.handlers.transaction();
  if (open != nullptr && cell_->activity()->is_interrupted) {
    open->is_last_attempt = true;
    open->failure = std::make_unique<const Error>(Error{ErrorCode::stopped, kInterruptedByStop, true});
    cell_->end_with(WorkerExit::crashed, open->failure->message);
  } else if (open != nullptr && open->failure) {
    auto step = Step::crashed;
    if (open->snapshot && !cell_->stopping && cell_->ending() == nullptr) {
      if (!std::exchange(open->snapshot->has_asked_for_tables, true)) durable.transactions().read_tables();
      if (durable.transactions().is_loading()) return Step::done;
      step = user_code("load_state", [&] { cell_->restore(Bytes(open->snapshot->state)); });
    }
    if (step == Step::given_up) return step;
    step == Step::done && open->snapshot
        ? undo_in_place(*cell_)
        : cell_->end_with(WorkerExit::crashed, returned_error_text(*open->failure));
  } else if (open != nullptr && cell_->ending() != nullptr) {
    cell_->end_with(WorkerExit::crashed, "the worker ended itself before the handler had ended");
  } else if (is_due_for_recreation(*cell_)) {
    cell_->end_routinely(WorkerExit::crashed);
  }
  if (cell_->has_stored_work() || has_deferred_work(*cell_)) durable.saves.tasks->post([] {});
  return Step::done;
}

}  // namespace processhub::runtime
