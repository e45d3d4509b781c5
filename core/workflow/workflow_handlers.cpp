// The messages of a workflow, and who waits for its end.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <sstream>

#include "core/api/idempotency.hpp"
#include "core/api/msgpack_json.hpp"
#include "core/api/system_messages.hpp"
#include "core/workflow/workflow_worker.hpp"

namespace processhub::workflow {

namespace {

using Way = runtime::HandlerRun::Way;

constexpr std::size_t kMostWaiters = 1'000;
constexpr std::size_t kMostKeptSignals = 10'000;

struct ShownStep {
  std::uint32_t position = 0;
  std::string name{};
  std::string kind{};
  std::string peer{};
  WallTime began_us{};
  std::optional<WallTime> due_us{};
  std::optional<WallTime> ended_us{};
  std::uint32_t failures = 0;
  std::string error{};
  bool has_succeeded = false;  ///< `error` is then that of an earlier attempt
  PROCESSHUB_FIELDS(position, name, kind, peer, began_us, due_us, ended_us, failures, error, has_succeeded)
};

struct ShownWorkflow {
  std::string status{};
  std::uint32_t version = 0;
  WallTime started_us{};
  std::optional<WallTime> ended_us{};
  std::string error{};  ///< why it has failed or is blocked
  bool is_cancel_pending = false;
  std::uint64_t kept_signals = 0;
  std::vector<ShownStep> steps{};
  std::string status_text{};
  PROCESSHUB_FIELDS(status, version, started_us, ended_us, error, is_cancel_pending, kept_signals, steps,
                    status_text)
};

std::string shown_error(const StoredError& error) {
  return storable_text((error.reason.empty() ? std::string(to_string(error.code)) : error.reason) + ": " +
                       error.message);
}

/// `loaded` is `stored` with the defaults of the fields that were added since. These fields are not compared.
bool has_stored_fields(const Json& stored, const Json& loaded, const Json& given) {
  if (!loaded.is_structured() || stored.type() != loaded.type()) return given == loaded;
  if (given.type() != loaded.type() || given.size() != loaded.size()) return false;
  std::size_t index = 0;
  for (auto at = loaded.begin(); at != loaded.end(); ++at, ++index) {
    const bool is_same =
        loaded.is_array()
            ? index >= stored.size() || has_stored_fields(stored[index], *at, given[index])
            : given.contains(at.key()) &&
                  (!stored.contains(at.key()) || has_stored_fields(stored[at.key()], *at, given[at.key()]));
    if (!is_same) return false;
  }
  return true;
}

/// An older node skips the new fields of an input, and a retry that has them must still join its workflow.
bool is_same_input(const Bytes& stored, const Bytes& loaded, const Bytes& given) {
  if (request_hash({}, given) == request_hash({}, loaded)) return true;
  if (stored == loaded) return false;
  const std::array values{json_to_show(stored), json_to_show(loaded), json_to_show(given)};
  return values[0] && values[1] && values[2] && has_stored_fields(*values[0], *values[1], *values[2]);
}

bool has_cancel_decided_a_race(const Journal& journal) {
  return std::ranges::any_of(journal.steps, [&](const auto& entry) {
    const auto& race = entry.second;
    if (race.kind != StepKind::first_of) return false;
    const auto winner = decode<std::size_t>(race.value.bytes);
    if (!winner) return false;
    std::istringstream members(race.peer);  // such as "2, 3"
    std::uint32_t position = 0;
    for (std::size_t index = 0; index <= *winner; ++index) (members >> position).ignore();
    const auto step = journal.steps.find(position);
    return step != journal.steps.end() && step->second.error &&
           step->second.cancel == journal.earlier_cancels;
  });
}

}  // namespace

Error not_started(const std::string& id) {
  return {ErrorCode::no_such_child, "the workflow '" + id + "' has not been started"};
}

// -- the input

void WorkflowWorker::start(Delivery& delivery) {
  auto input = definition_->input.with_names(delivery.body);
  if (!input) return detail::refuse(delivery, input.error()), advance();
  forget_if_expired();
  await_output(delivery, accept_input(std::move(*input)));
}

/// A call may overtake the sent input, so it waits for the inbox. A sent one does not.
void WorkflowWorker::result(Delivery& delivery) {
  forget_if_expired();
  const bool is_pending = journal_.status == WorkflowStatus::pending;
  result_asked_at_ = recorder_->now();
  await_output(delivery, is_pending && handler_run().reply_to ? not_started(ctx().id()) : Result<void>());
}

void WorkflowWorker::await_output(Delivery& delivery, Result<void> accepted) {
  if (accepted && !journal_.has_ended()) accepted = add_waiter(delivery);
  if (!accepted) detail::answer(delivery, accepted);
  const bool gets_output = journal_.has_ended() && (handler_run().reply_to || handler_run().way == Way::call);
  if (const auto reply = std::exchange(delivery.reply, nullptr))
    reply->finish(gets_output ? output(delivery.named_reply) : Bytes());
  advance();
}

/// The stored input may come from another version of its type.
Result<void> WorkflowWorker::accept_input(Bytes input) {
  auto value = recorder_->storable(std::move(input));
  if (!value) return {ErrorCode::invalid, "the input cannot be stored: " + value.error().message};
  if (journal_.status == WorkflowStatus::pending) {
    if (handler_run().is_repeat)
      return {ErrorCode::unknown, "the workflow that this call has started is erased"};
    return recorder_->start(std::move(*value)), Result<void>();
  }
  const detail::ReadsState any_version;
  const auto stored = definition_->input.with_names(journal_.input.bytes);
  if (*value == journal_.input.bytes || (stored && is_same_input(journal_.input.bytes, *stored, *value)))
    return {};
  return Error::of(key_reused().reason, "the workflow '" + ctx().id() + "' was started with another input");
}

/// Takes the reply of a call, or the reply address of a sent message.
Result<void> WorkflowWorker::add_waiter(Delivery& delivery) {
  auto& run = handler_run();
  if (run.way != Way::call && !run.reply_to) return {};
  const auto now = cell().services().executor().now();
  std::erase_if(callers_, [now](const Caller& one) {
    const bool is_gone = one.deadline != Time() && one.deadline <= now;
    if (is_gone) one.reply->finish({ErrorCode::timeout, "the workflow has not ended in time"});
    return is_gone;
  });
  if ((run.reply_to ? journal_.waiters.size() : callers_.size()) >= kMostWaiters)
    return {ErrorCode::overloaded, "1,000 callers wait for this workflow already"};
  if (run.reply_to)
    journal_.waiters.push_back(*std::exchange(run.reply_to, nullptr));
  else
    callers_.push_back({std::exchange(delivery.reply, nullptr), delivery.named_reply, run.deadline});
  return {};
}

Result<Bytes> WorkflowWorker::output(bool named) const {
  return journal_.error ? journal_.error->error() : definition_->answer(journal_.output, named);
}

void WorkflowWorker::answer_waiters(const std::optional<Error>& instead) {
  for (const auto& caller : std::exchange(callers_, {}))
    caller.reply->finish(instead ? *instead : output(caller.named));
  const TraceScope scope(recorder_->trace_of(0));
  for (const auto& to : std::exchange(journal_.waiters, {}))
    ctx().send_raw(to.id, kAnswerMessage, answer_body(to.label, instead ? *instead : output(true)), {});
}

void WorkflowWorker::on_stop(StopReason /*reason*/) {
  if (execution_) execution_->runs().on_stop();
  if (cell().durable()->has_ended_child())
    answer_waiters(detail::as_answer(
        Error::of("erased", "the workflow '" + ctx().id() + "' was stopped before its end")));
}

// -- while it runs

void WorkflowWorker::signal(Delivery& delivery) {
  const auto type = std::ranges::find(definition_->signal_types, delivery.message,
                                      [](const auto& one) { return std::string_view(one.handler.name); });
  auto body = type->with_names(delivery.body);
  body ? detail::answer(delivery, keep_signal(delivery.message, std::move(*body)))
       : detail::refuse(delivery, body.error());
  advance();
}

/// An error makes a sent signal a dead letter.
Result<void> WorkflowWorker::keep_signal(std::string_view name, Bytes body) {
  forget_if_expired();
  if (journal_.has_ended()) return Error::of("ended", "the workflow '" + ctx().id() + "' has ended");
  if (journal_.signals.size() >= kMostKeptSignals)
    return {ErrorCode::overloaded, "the workflow keeps 10,000 signals already"};
  auto value = recorder_->storable(std::move(body));
  if (!value) return {ErrorCode::invalid, "the signal cannot be stored: " + value.error().message};
  journal_.signals.put({std::string(name), ++journal_.last_signal},
                       {{std::move(*value)}, arrival(), to_store(ctx().caller())});
  if (journal_.status == WorkflowStatus::pending) journal_.ended = recorder_->now();
  return {};
}

/// Release 0.4 has stored a cancel as pending although the function had seen the index of a `first_of` that
/// it had decided. The replay corrects that, and would use up a new cancel that was merged in before. A
/// blocked workflow is not replayed, so there the journal has to tell.
void WorkflowWorker::settle_stored_cancel() {
  if (execution_ || !journal_.is_cancel_pending() || !has_cancel_decided_a_race(journal_)) return;
  if (journal_.status == WorkflowStatus::running) execute();
  if (journal_.status == WorkflowStatus::blocked) journal_.cancellation = Cancellation::delivered;
}

/// A sent one may overtake the input, as a signal can.
void WorkflowWorker::cancel(Delivery& delivery) {
  forget_if_expired();
  const bool is_pending = journal_.status == WorkflowStatus::pending;
  const auto& reply_to = handler_run().reply_to;
  if (is_pending && (handler_run().way == Way::call || (reply_to && reply_to->label == kPassedCancelLabel)))
    return detail::answer(delivery, Result<void>(not_started(ctx().id()))), advance();
  settle_stored_cancel();
  if (!journal_.has_ended() &&
      std::exchange(journal_.cancellation, Cancellation::requested) == Cancellation::delivered)
    ++journal_.earlier_cancels;
  if (is_pending) journal_.ended = recorder_->now();
  // A called workflow may have seen the cancel before this one, so each is passed on.
  std::vector<std::uint32_t> calls;
  for (const auto& [position, step] : journal_.steps)
    if (step.cancel && !step.ended) calls.push_back(position);
  for (const auto call : calls) journal_.steps.update(call, [](StepRecord& step) { step.cancel.reset(); });
  detail::answer(delivery, Result<void>());
  advance();
}

void WorkflowWorker::retry(Delivery& delivery) {
  const bool is_unknown = journal_.status == WorkflowStatus::pending && handler_run().way == Way::call;
  is_retried_ = journal_.block.has_value();
  if (journal_.status == WorkflowStatus::blocked) journal_.block->retry_at = recorder_->now();
  detail::answer(delivery, is_unknown ? not_started(ctx().id()) : Result<void>());
  advance();
}

/// An answer for an earlier workflow of this id has another label.
void WorkflowWorker::take_answer(Delivery& delivery) {
  auto answer = decode<SendAnswer>(delivery.body);
  if (!answer) return detail::refuse(delivery, answer.error());
  const auto& label = answer->label;
  const auto position =
      static_cast<std::uint32_t>(std::strtoul(label.c_str() + label.rfind('-') + 1, nullptr, 10));
  const auto step = journal_.steps.find(position);
  if (label == journal_.key_of(position) && step != journal_.steps.end() &&
      step->second.kind == StepKind::call && !step->second.ended) {
    auto result = answer->error ? answer->error->error() : Result<Bytes>(std::move(answer->value.bytes));
    if (const auto value = recorder_->storable(result); !value)
      result = Error{ErrorCode::no_reply, "the answer cannot be stored: " + value.error().message, true};
    journal_.steps.update(position, [at = arrival()](StepRecord& record) { record.arrival = Arrival{at}; });
    recorder_->end_step(position, std::move(result));
  }
  detail::answer(delivery, Result<void>());
  advance();
}

void WorkflowWorker::wake(Delivery& delivery) {
  detail::answer(delivery, Result<void>());
  advance();
}

// -- for tools

/// The latest steps, and a few earlier ones that are still open.
void WorkflowWorker::list_steps(Delivery& delivery) {
  constexpr std::size_t kLatest = 500;
  if (is_empty()) return detail::answer(delivery, Result<void>(not_started(ctx().id())));
  ShownWorkflow shown{
      std::string(detail::kEnumNames<WorkflowStatus>[static_cast<std::size_t>(journal_.shown_status())]),
      journal_.version, journal_.started};
  if (journal_.has_ended()) shown.ended_us = journal_.ended;
  shown.error = journal_.block ? journal_.block->why : journal_.error ? shown_error(*journal_.error) : "";
  shown.is_cancel_pending = journal_.is_cancel_pending() && !journal_.has_ended();
  shown.status_text = journal_.status_text;
  shown.kept_signals = journal_.signals.size();
  for (const auto& [position, step] : journal_.steps)
    if (position + kLatest > journal_.steps.size() || (!step.ended && shown.steps.size() < kLatest))
      shown.steps.push_back({position, step.name, std::string(to_string(step.kind)), step.peer, step.began,
                             step.due, step.ended, step.failures,
                             step.error ? shown_error(*step.error) : step.last_failure,
                             step.ended && !step.error});
  delivery.named_reply = true;
  detail::answer(delivery, shown);
}

}  // namespace processhub::workflow
