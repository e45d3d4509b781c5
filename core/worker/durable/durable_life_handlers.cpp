// How a DurableLife begins and ends a handler. Calls, casts, sent messages and reminders all pass here, so
// this is the contract of docs/concepts/handlers.md.
#include <exception>

#include "core/base/mutation.hpp"
#include "core/protocol/messaging/call_numbers.hpp"
#include "core/worker/durable/durable_life.hpp"

namespace processhub::runtime {

namespace {

bool is_dropped_reply(const Result<Bytes>& result) {
  return !result && !result.error().answered && result.error().code == ErrorCode::no_reply;
}

}  // namespace

std::string returned_error_text(const Error& error) {
  return "its handler returned an error: " + (error.reason.empty() ? "" : error.reason + ": ") +
         error.message;
}

class DurableLife::RunReply final : public ReplySink {
 public:
  RunReply(DurableLife& life, std::uint64_t run)
      : life_(&life), name_(life.name_), tasks_(life.saves.tasks), run_(run) {}

  /// If an exception destroys a Reply, only the next turn knows whether the worker has caught it.
  void finish(Result<Bytes> result) override {
    const bool in_turn = current_ != nullptr && current_->name_ == name_;
    if (in_turn && !(is_dropped_reply(result) && std::uncaught_exceptions() > 0))
      return life_->end(run_, std::move(result));
    tasks_->post([life = life_, run = run_, result = std::move(result)]() mutable {
      life->end(run, std::move(result));
    });
  }

 private:
  DurableLife* const life_;  ///< valid in its turns
  const std::uint64_t name_;
  const std::shared_ptr<TurnTasks> tasks_;
  const std::uint64_t run_;
};

std::shared_ptr<ReplySink> DurableLife::reply_of(const HandlerRun& run) {
  return std::make_shared<RunReply>(*this, run.number);
}

OtherWork DurableLife::other_work(bool has_work_in_memory) const {
  return {!saves.is_saved(), handlers.any_suspended(), has_work_in_memory, last_resumption_ > saves.done(),
          transactions_ && transactions_->inbox.goes_one_by_one()};
}

bool DurableLife::needs_snapshot(const HandlerRun& run, bool has_work_in_memory) const {
  const bool needs = undo_of(run, other_work(has_work_in_memory)) == Undo::from_snapshot;
  // An undo in place discards all unsaved table entries and output, so none may belong to earlier messages.
  PH_CHECK(!needs || safe() || mutated(Mutation::undoes_unsaved_neighbours));
  return needs;
}

bool DurableLife::may_begin(const HandlerRun& run, bool has_work_in_memory) {
  const bool may = may_begin_handler(run, other_work(has_work_in_memory));
  if (!may) enter(DurablePhase::awaiting_save);
  return may;
}

void DurableLife::begin(HandlerRun& run) {
  PH_CHECK(phase_ == DurablePhase::serving);
  if (run.is_transaction()) enter(DurablePhase::in_transaction);
  run.deadline = run.message->until;
  if (run.is_suspect()) save_of_suspect_ = saves.due();
  handlers.begin(run);
  if (run.is_from_store()) {
    saves.change();
    last_other_work_ = saves.due();
  }
  if (run.way == HandlerRun::Way::sent) transactions_->inbox.begin(run.number);
  if (run.way == HandlerRun::Way::reminder) reminders.begin(run);
  first_progress_ = std::min(first_progress_, saves.due());
}

std::uint64_t DurableLife::resume(std::uint64_t number) {
  saves.suspect_change();
  if (!handlers.is_transaction(number)) last_other_work_ = saves.due();
  const auto* present = handlers.present();  // it may have answered before it returns
  if (handlers.find(number) == nullptr) return present != nullptr && present->number == number ? number : 0;
  handlers.note_other_work(number);
  last_resumption_ = saves.due();
  return number;
}

void DurableLife::end(std::uint64_t number, Result<Bytes>&& result) {
  auto* const run = phase_ >= DurablePhase::failed ? nullptr : handlers.find(number);
  auto* const transaction = handlers.is_transaction(number) ? handlers.transaction() : nullptr;
  if (run == nullptr || (transaction != nullptr && transaction->failure)) return;
  // Only a caller takes a dropped Reply for an error.
  const bool is_error = !result && (run->way == HandlerRun::Way::call || !is_dropped_reply(result));
  const bool is_misfit = is_error && !is_dropped_reply(result) && !result.error().answered &&
                         run->handler != nullptr && run == handlers.present();
  if (is_error && !is_misfit && transaction != nullptr && run->is_undone_by(result.error()) &&
      !mutated(Mutation::commits_failed_transactions)) {
    transaction->failure = std::make_unique<const Error>(result.error());
    return closed() ? void() : enter(DurablePhase::undoing);
  }
  if (transaction != nullptr && !closed()) enter(DurablePhase::serving);
  if (starting_) saves.change();
  if (is_misfit && std::exchange(run->key_use, std::nullopt)) messages.keys->cancel(run->key);
  if (run->way == HandlerRun::Way::call)
    messages.answer(*run, std::move(result));
  else if (is_misfit)
    run->misfit = result.error().message;
  else if (run->way == HandlerRun::Way::sent)
    end_sent(*run, result);
  else if (run->way == HandlerRun::Way::reminder)
    reminders.end(*run);
  if (run != handlers.present()) last_resumption_ = saves.due();
  handlers.end(*run);
}

/// What a workflow refuses would be refused in each attempt.
void DurableLife::end_sent(const HandlerRun& run, const Result<Bytes>& result) {
  if (!result && run.is_of_workflow() && !run.reply_to)
    return transactions_->inbox.give_up(returned_error_text(result.error()));
  transactions_->inbox.take();
  if (run.reply_to) send_with_save(answer_message(*run.reply_to, result));
}

bool DurableLife::in_waiting_transaction() const {
  const auto* open = handlers.transaction();
  return open != nullptr && open->answers_later && !open->failure && open->run == limits_.running_handler();
}

bool DurableLife::starts_blocking_at_once() const {
  const auto* open = handlers.transaction();
  return saves.is_passive() || in_waiting_transaction() ||
         (open != nullptr && !open->is_marked && open->answers_later && !open->failure);
}

bool DurableLife::admit_effect() {
  auto* const run = handlers.present();
  const bool is_admitted = run == nullptr || messages.admit_effect(*run);
  if (run != nullptr && run->is_suspect()) save_of_suspect_ = saves.due();  // a const handler had no save yet
  return is_admitted && !saves.is_passive();
}

std::string DurableLife::call_id() {
  const auto number = limits_.running_handler();
  const auto* run = handlers.present();  // it may have answered before it returns
  if (run == nullptr || run->number != number) run = handlers.find(number);
  if (run == nullptr) return {};
  if (run->key_use) return call_id_of_key(saves.claim.id, *run->key.name);
  const auto& call = run->reads && run->message != nullptr ? run->message->number : run->call;
  return call && !call->of_a_life ? protocol::call_id_of(*call) : run->id;
}

}  // namespace processhub::runtime
