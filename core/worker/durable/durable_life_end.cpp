// How a DurableLife ends: what is undone, which message is to blame, and what the store must still remember.
#include <algorithm>
#include <iterator>

#include "core/api/error_text.hpp"
#include "core/protocol/messaging/call_numbers.hpp"
#include "core/worker/durable/durable_life.hpp"

namespace processhub::runtime {

void DurableLife::end_child() {
  had_stored_state_ = reports_erasure_ && (recovered() || saves.has_saved());
  ended_child_ = true;
  saves.change();
}

void DurableLife::on_own_end() {
  if (saves.is_entity() && first_progress_ == UINT64_MAX && transactions_->inbox.next() != nullptr)
    transactions_->inbox.fail("its receiver ends before it takes a message");
}

/// If the state cannot be saved, a message fails only if it had that save to itself.
void DurableLife::on_crash(std::uint64_t culprit, const std::string& why, Error error) {
  if (phase_ == DurablePhase::failed) return;
  enter(DurablePhase::failed);
  const bool is_rejected = saves.rejection() != nullptr;
  // The database's text may quote the value of another caller.
  if (is_rejected)
    unsavable_ = std::make_unique<const Error>(Error{
        ErrorCode::invalid, "nothing was done: the database rejects its save; zmq-monitor doctor says why"});
  const auto failed_save = saves.begun() + (is_rejected ? 0 : 1);
  const auto* open = is_rejected ? nullptr : handlers.transaction();
  if (open != nullptr) culprit = open->run;
  const bool has_returned_error = open != nullptr && open->failure;
  if (has_returned_error) error = *open->failure;
  if (unsavable_) error = *unsavable_;
  const bool is_answer = has_returned_error && error.answered && !open->is_last_attempt;
  std::optional<FailureRecord::AnsweredMessage> answered;
  if (const auto to = is_answer ? handlers.find(culprit)->reply_to : nullptr)
    answered = {transactions_->inbox.head().message, transactions_->stamp(answer_message(*to, error)), ring};
  const bool is_sent = answered || blame_sent_message(culprit, why);
  const bool has_suspects =
      unsavable_ && messages.spare_messages(failed_save, last_other_work_ >= failed_save);
  if (culprit != 0 || unsavable_) first_progress_ = 0;
  if (saves.is_entity() && !has_made_progress() && !transactions_->inbox.blame_taken(why)) on_own_end();
  auto failed = messages.take_unsaved([&](const UnsavedMessage& one) {
    return one.run != 0 && (one.run == culprit || (unsavable_ && one.revision == failed_save));
  });
  is_undone_ = is_sent || has_returned_error || has_suspects || (is_rejected && !failed.empty());
  // Otherwise a few callers with large values could make the child fail for all.
  is_uncounted_ = unsavable_ && (!failed.empty() || last_resumption_ >= failed_save);
  std::erase_if(failed, [&](const UnsavedMessage& one) {
    if (!one.reply) return true;
    if (one.message.number->of_a_life) one.reply->finish(error);  // no retry of it can come
    return one.message.number->of_a_life;
  });
  // An error that a handler returns is its answer. The key stays free if a repeat may succeed.
  std::vector<store::Key> keys;
  if (is_answer && handlers.find(culprit)->key_use && !is_passing(error))
    keys.push_back(key_with_answer(handlers.find(culprit)->key, error, limits_.key_retention));
  failures_ = std::make_unique<FailureRecord>(
      saves,
      FailureRecord::Failures{std::move(failed), std::move(error), reminders_to_blame(culprit), why,
                              std::move(keys), std::move(answered), is_rejected},
      transactions_ && transactions_->is_used());
  failures_->write();
}

bool DurableLife::blame_sent_message(std::uint64_t culprit, const std::string& why) {
  if (!transactions_) return false;
  auto& inbox = transactions_->inbox;
  if (saves.rejection() != nullptr) return inbox.blame_last_save(why);
  const auto* open = handlers.transaction();
  if (open != nullptr && open->is_last_attempt && handlers.find(culprit)->way == HandlerRun::Way::sent)
    return inbox.give_up(why), true;
  return unsavable_ ? inbox.blame_taken(why) : inbox.blame_run(culprit, why);
}

/// Without a culprit, any suspended reminder may be the cause.
std::vector<ReminderBook::Key> DurableLife::reminders_to_blame(std::uint64_t culprit) {
  auto keys = culprit == 0 ? reminders.book().running() : std::vector<ReminderBook::Key>();
  if (const auto* run = handlers.find(culprit); run != nullptr && run->way == HandlerRun::Way::reminder)
    keys.push_back(run->reminder);
  for (const auto& [run, key] : saves.rejection() != nullptr ? reminders.in_last_save() : reminders.unsaved())
    if ((unsavable_ || run == culprit) && std::ranges::find(keys, key) == keys.end()) keys.push_back(key);
  return keys;
}

void DurableLife::describe_crash(protocol::event::WorkerDown& down) const {
  down.in_retry = failures_ && (failures_->was_retry() || handlers.transaction() != nullptr);
  down.undone = is_undone_ || saves.was_message_dropped();
  down.is_uncounted = down.is_uncounted || is_uncounted_;
}

/// The callers of suspended handlers, too, get a true result only if the outcome of the save is known.
bool DurableLife::awaits_store() const {
  if (given_up() || saves.refusal() != nullptr) return false;
  if ((transactions_ && transactions_->inbox.is_postponing()) || (failures_ && failures_->awaits_store()))
    return true;
  return saves.is_under_way() && (output.awaits_save_with_action() || saves.has_short_delays() ||
                                  handlers.any_suspended() || last_resumption_ > saves.done());
}

bool DurableLife::is_last(protocol::WorkerExit exit, StopReason reason) const {
  if (saves.is_entity()) return false;  // its memory of calls outlives a stop
  if (const auto* refusal = saves.refusal()) return refusal->outcome == store::Outcome::erased;
  if (exit == protocol::WorkerExit::stopped) return reason == StopReason::user;
  return exit == protocol::WorkerExit::erase_self;
}

std::vector<protocol::PostedMessage> DurableLife::undo() {
  enter(DurablePhase::ended);
  output.discard();
  auto unsaved = messages.take_unsaved([](const UnsavedMessage&) { return true; });
  if (failures_) std::ranges::move(failures_->finish(), std::back_inserter(unsaved));
  std::vector<protocol::PostedMessage> again;
  again.reserve(unsaved.size());
  for (auto& one : unsaved) {
    if (one.reply) one.reply->abandon();
    auto& number = one.message.number;
    if (number) number = protocol::left_behind(*number);
    // Without a number it would count as not begun, and so would a later publication that has thrown.
    if (!number && one.message.topic() != nullptr) number = protocol::left_behind({.of_a_life = true});
    again.push_back(std::move(one.message));
  }
  return again;
}

}  // namespace processhub::runtime
