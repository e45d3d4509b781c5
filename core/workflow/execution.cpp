#include "core/workflow/execution.hpp"

#include <algorithm>

#include "core/api/entity_declarations.hpp"
#include "core/api/system_messages.hpp"
#include "core/base/mutation.hpp"

namespace processhub::workflow {

void Execution::check_thread() const {
  if (runtime::running_code.turn != &cell_)
    throw std::logic_error("the function of a run cannot create steps");
}

/// Returns the step whose cancel the function has ignored. A correct compensation may ignore other failures,
/// so those are only logged.
std::optional<std::uint32_t> Execution::review_ignored_failures() {
  const auto ignored = unread_.take_ignored();
  const std::string type(entity_type_in(cell_.id()));
  for (const auto position : ignored.others)
    if (cell_.services().concerns().is_first_warning(type + " ignores step " + std::to_string(position)))
      cell_.services().warn("the workflow '" + cell_.id() + "' has ignored the failure of " +
                            describe_step(journal_, position) + " (" +
                            journal_.steps.at(position).error->message +
                            "): check its result, or call ignore() on it");
  return ignored.cancel;
}

void Execution::begin_new(std::uint32_t position, StepRecord step, detail::StepRequest& request) {
  if (const auto cancelled = review_ignored_failures())
    return stop_at(*cancelled,
                   "it was cancelled, but the function has not read its result, and would continue with '" +
                       step.name + "': check the result, or call ignore() on it",
                   true);
  const TraceScope scope(recorder_.trace_of(position));
  if (auto& publication = request.publication)
    cell_.publish_typed(request.to, request.message, std::move(publication->body), {publication->reliable},
                        detail::LabelledBody::of_encoded(request.body));
  else if (request.kind == StepKind::send)
    cell_.send_raw(request.to, request.message, std::move(request.body), {});
  const bool is_call = request.kind == StepKind::call;
  const bool is_cancelled = is_call && request.options.cancellable && journal_.is_cancel_pending();
  // An id is often made from a user's input, and a blocked workflow could not undo its earlier steps.
  const auto receiver = is_call ? check_stored_name("the receiver's id", request.to) : Result<void>();
  if (is_call && receiver && !is_cancelled)
    cell_.send_for_answer_raw(request.to, request.message, std::move(request.body),
                              journal_.key_of(position));
  step.began = recorder_.now();
  if (request.delay) step.due = step.began + std::max(in_range(*request.delay), std::chrono::milliseconds(0));
  journal_.steps.put(position, std::move(step));
  if (is_cancelled) return recorder_.cancel_step(position);
  if (!receiver) recorder_.end_step(position, receiver.error());
  if (request.kind == StepKind::send || request.kind == StepKind::patch)
    recorder_.end_step(position, Bytes());
  if (request.kind == StepKind::now) recorder_.end_step(position, encode(cell_.now()));
  if (request.kind == StepKind::random)
    recorder_.end_step(position, encode(cell_.services().executor().random_bits()));
}

void Execution::on_created(std::uint32_t position, detail::StepRequest& request) {
  waits_.on_created(position, request.members);
  if (journal_.steps.at(position).ended) return;
  if (request.kind == StepKind::run) runs_.add(position, request);
  if (request.kind == StepKind::call && request.options.cancellable) cancellable_calls_.insert(position);
}

/// A cancel is used up only now, because the function may never await the step that it has ended. Release
/// 0.3 has not numbered cancels.
detail::ReadFlag Execution::on_read(std::uint32_t position) {
  const auto seen = waits_.on_read(position);
  const auto& step = journal_.steps.at(mutated(Mutation::index_keeps_cancel) ? position : seen);
  const bool is_cancelled =
      step.error && (step.cancel || (step.is_wait() && step.error->reason == kCancelledReason));
  if (is_cancelled && step.cancel.value_or(0) == journal_.earlier_cancels)
    journal_.cancellation = Cancellation::delivered;
  // The index of a first_of shows no failure, so the function has yet to read the winner's cancel.
  if (is_cancelled) return unread_.watch(seen, step.cancel.value_or(0));
  return step.error && seen == position ? unread_.watch(position, std::nullopt) : detail::ReadFlag();
}

void Execution::on_paused(const std::vector<std::uint32_t>& released) {
  for (const auto position : released)
    if (runs_.contains(position)) return stop_at(position, "its Step was destroyed before it was awaited");
  if (auto value = output() ? recorder_.storable(*output()) : Bytes(); !value)
    return stop({"its result cannot be stored: " + value.error().message});
  for (const auto position : released)
    if (position != 0) waits_.on_released(position);
  if (!output()) return;
  waits_.on_function_ended();
  review_ignored_failures();
}

/// Only a workflow has a handler for it.
void Execution::pass_on_cancel(std::uint32_t call) {
  const auto& step = journal_.steps.at(call);
  if (step.ended || step.cancel == journal_.earlier_cancels) return;
  const std::string type(entity_type_in(step.peer));
  const auto* local = cell_.services().options().find_class(type);
  if (local != nullptr ? local->workflow_version == 0 : !cell_.services().members().is_workflow(type)) return;
  cell_.send_for_answer_raw(step.peer, kCancelWorkflow, encode(CancelWorkflow()), kPassedCancelLabel);
  journal_.steps.update(call, [this](StepRecord& record) { record.cancel = journal_.earlier_cancels; });
}

void Execution::end_due_steps() {
  if (runs_.obstacle()) return stop(*runs_.obstacle());
  const bool is_incomplete = awaits_recreation();  // the replay may have stopped before some open steps
  if (journal_.is_cancel_pending()) runs_.cancel_all();
  if (is_incomplete) return;
  if (journal_.is_cancel_pending()) {
    waits_.cancel_all();
    for (const auto call : cancellable_calls_) pass_on_cancel(call);
  }
  waits_.end_due(WallTime(Duration(cell_.durable()->inbox().taken_until())));
}

}  // namespace processhub::workflow
