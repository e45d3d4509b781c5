#include "core/worker/durable/durable_turn.hpp"

#include "core/api/error_text.hpp"
#include "core/api/overload.hpp"
#include "core/protocol/messaging/call_numbers.hpp"

namespace processhub::runtime {

DurableTurn::DurableTurn(const protocol::effect::StartWorker& start, std::shared_ptr<store::Store> store,
                         Ports ports, const Limits& limits)
    : DurableContext(start, std::move(store), std::move(ports.wake), limits), cause_(start.cause) {
  saves.now = wall_clock();
  messages.memory.on_time(saves.now);
  saves.report = std::move(ports.report);
  ring = std::move(ports.ring);
  if (ports.view.type != nullptr && !is_passive()) transactions().view().source = std::move(ports.view);
}

std::uint64_t DurableTurn::wall_clock() const {
  const auto today =
      std::chrono::duration_cast<std::chrono::microseconds>(limits_.clock->wall_now().time_since_epoch());
  return static_cast<std::uint64_t>(std::max<std::int64_t>(today.count(), 0));
}

/// The first answer may give the worker a turn on another thread, so nothing is changed after it is asked
/// for.
void DurableTurn::start() {
  if (saves.is_passive())
    return saves.ask(store::Read{saves.claim.id, 1}, [this](const store::Read::Answer& answer) {
      if (!closed()) enter(DurablePhase::serving);
      for (const auto& row : answer.rows)
        if (row.uid == saves.claim.uid && row.record) follow(row.revision, *row.record);
    });
  const auto then = [this](const auto& answer) { on_claimed(answer); };
  // Calls that keep recreating a child must not starve its inbox.
  const bool reads_inbox =
      saves.is_entity() || (start_reason_ == StartReason::restart && saves.store().format() >= 2);
  if (!reads_inbox) return saves.ask(saves.claim, then);
  auto& inbox = transactions().inbox;
  inbox.ring();
  inbox.begin_read();
  const auto patience = cause_ ? cause_->patience : store::kEndlessPatience;
  saves.is_entity() ? saves.ask(store::Activate{saves.writer(), patience}, then)
                    : saves.ask(saves.claim, then);
  inbox.read_page();
}

DurableTurn::Opening DurableTurn::open(bool is_up, const std::atomic<bool>& is_stopping,
                                       const WorkerClass* type) {
  saves.now = wall_clock();
  messages.memory.on_time(saves.now);
  saves.tasks->run();
  if (mutated(Mutation::mailbox_goes_first)) first_source_ = from_mailbox;
  if (const auto* refusal = saves.refusal())
    return refusal->outcome == store::Outcome::erased && !saves.is_entity() ? Opening::erased
                                                                            : Opening::displaced;
  if (saves.rejection() != nullptr) return Opening::rejected;
  if (has_ended_child() && !is_up) return Opening::had_ended;
  if (is_stopping) return Opening::run;
  if (phase_ == DurablePhase::claiming) return Opening::wait;
  if (!transactions_) return Opening::run;
  if (transactions_->is_loading() || (!is_up && transactions_->inbox.is_reading())) return Opening::wait;
  if (!cause_) return Opening::run;
  const auto kind = kind_of_message(cause_->message);
  if (is_new_entity()) {
    if (kind == MessageKind::doorbell && is_inbox_idle() && !mutated(Mutation::doorbells_begin_entities))
      return Opening::needless;
    const auto& key = cause_->key.name;
    if (key && !keys().is_reading() && !keys().is_looked_up(*key)) keys().look_up({key});
    if (key && keys().is_reading()) return Opening::wait;
    if (answer_to_retry(*cause_, type)) return Opening::only_retries;
  }
  if (kind == MessageKind::stop) expects_stop_until_ = limits_.clock->steady_now() + std::chrono::seconds(1);
  cause_ = nullptr;
  return Opening::run;
}

std::optional<Result<Bytes>> DurableTurn::answer_to_retry(const protocol::effect::StartWorker::Cause& call,
                                                          const WorkerClass* type) const {
  if (kind_of_message(call.message) == MessageKind::rebuild_view) return Bytes(1, '\xc0');  // msgpack nil
  if (!call.call || type == nullptr) return std::nullopt;
  return messages.known_answer(*call.call, call.key, type->find(call.message));
}

bool DurableTurn::takes_stored_work() const {
  return phase_ == DurablePhase::serving && !full() &&
         !(expects_stop_until_ && limits_.clock->steady_now() < *expects_stop_until_);
}

/// A call that shares a save adds nothing to the store's queue.
Result<void> DurableTurn::admit_call(const protocol::PostedMessage& call, Time queued, bool is_last,
                                     bool reads) {
  if (is_passive() || call.until == Time() || call.kind() == MessageKind::stop) return {};
  const auto now = limits_.clock->rough_now();
  Result<void> admitted;
  if (queued != Time() && !gate_.admits({queued, call.until, is_last}, now))
    admitted = mailbox_overload(saves.claim.id, now - queued);
  else if (!reads && !saves.has_changes())
    admitted = saves.store().admit(store::Work::save, call.until - now);
  if (admitted) return {};
  const auto& number = call.number;
  if (number && (number->of_a_life || messages.memory.look_up(*number) != CallMemory::Seen::never))
    return {};  // it may have been handled
  if (call.key && keys().find(*call.key) != nullptr) return {};
  return protocol::error_after_retry(number, admitted.error());
}

bool DurableTurn::must_look_up_key(const protocol::PostedMessage& call, const HandlerEntry* handler) {
  const bool reads = handler != nullptr && handler->reads;
  return !reads && !ignores_keys(handler) && !is_passive() && !keys().is_looked_up(*call.key);
}

void DurableTurn::take_snapshot(Bytes state, std::size_t coroutines) {
  handlers.transaction()->snapshot = std::make_unique<Transaction::Snapshot>(
      Transaction::Snapshot{std::move(state), reminders.book(), coroutines});
}

void DurableTurn::interrupt() {
  auto& open = *handlers.transaction();
  open.is_last_attempt = true;
  open.failure = std::make_unique<const Error>(Error{ErrorCode::stopped, kInterruptedByStop, true});
}

bool DurableTurn::prepare_restore() {
  if (!std::exchange(handlers.transaction()->snapshot->has_asked_for_tables, true))
    transactions().read_tables();
  return !transactions().is_loading();
}

/// Such a transaction has begun from a saved state, so all that is held is its own.
void DurableTurn::undo_in_place(bool leaves_coroutines) {
  auto& transaction = *handlers.transaction();
  PH_CHECK(phase_ == DurablePhase::undoing && transaction.snapshot && !saves.is_under_way());
  enter(DurablePhase::serving);
  must_be_recreated_ = must_be_recreated_ || leaves_coroutines || !transaction.is_marked;
  auto& run = *handlers.find(transaction.run);
  const auto& error = *transaction.failure;
  reminders.book() = std::move(transaction.snapshot->reminders);
  output.discard();
  if (transactions_) transactions_->discard_sent();
  if (is_passing(error) && std::exchange(run.key_use, std::nullopt)) messages.keys->cancel(run.key);
  if (run.way == HandlerRun::Way::call) messages.answer(run, error);
  if (run.way == HandlerRun::Way::sent)
    run.reply_to&& error.answered ? end_sent(run, error)
                                  : transactions_->inbox.fail(returned_error_text(error));
  if (run.way == HandlerRun::Way::reminder)
    reminders.book().fail(run.reminder, saves.now, returned_error_text(error));
  handlers.end_undone(run);
}

bool DurableTurn::is_due_for_recreation(bool has_work_in_memory) const {
  return !handlers.any_suspended() && safe() && (must_be_recreated_ || !has_work_in_memory);
}

void DurableTurn::discard_output() {
  saves.tasks->resume();
  output.discard();
}

void DurableTurn::describe_end(protocol::event::WorkerDown& down) const {
  describe_crash(down);
  down.has_erased_state =
      had_stored_state_ && saves.is_entity() && !saves.has_changes() && saves.refusal() == nullptr;
  down.is_unconfirmed = saves.is_under_way();
  down.is_released = saves.has_released() && is_inbox_idle();
  down.was_told_to_stop = was_told_to_stop;
  // The row of an entity without a state may be purged.
  if (!has_ended_child() && (recovered() || saves.has_saved())) down.revision = saves.done();
  if (down.exit != protocol::WorkerExit::displaced) return;
  PH_CHECK(saves.refusal() != nullptr);
  down.outcome = saves.refusal()->outcome;
  down.latest = saves.refusal()->latest;
}

}  // namespace processhub::runtime
