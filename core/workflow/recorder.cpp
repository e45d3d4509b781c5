#include "core/workflow/recorder.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "core/api/error_text.hpp"
#include "core/api/trace_mark.hpp"
#include "core/base/hash.hpp"
#include "core/base/mutation.hpp"
#include "core/workflow/replay.hpp"

namespace processhub::workflow {

/// The record has the input and the output, and needs room for the rest.
Result<Bytes> Recorder::storable(const Result<Bytes>& result) const {
  const auto most = std::min<std::uint64_t>(kMaxSentBody, cell_.services().durable_limits().max_state / 4);
  const auto size = result ? result->size() : result.error().message.size() + result.error().reason.size();
  if (size > most)
    return {ErrorCode::invalid, fmt::format("it has {} bytes, and the limit is {}", size, most)};
  return result ? embeddable_value(*result) : Bytes();
}

void Recorder::start(Bytes input) {
  auto& services = cell_.services();
  journal_.status = WorkflowStatus::running;
  journal_.version = services.members().lowest_workflow_version(*cell_.worker_class());
  const auto first_half = services.executor().random_bits();
  journal_.run = fmt::format("{:016x}{:016x}", first_half, services.executor().random_bits());
  journal_.started = now();
  journal_.ended = {};
  journal_.input = {std::move(input)};
  journal_.caller = to_store(cell_.caller());
  auto trace = without_mark(present_trace());
  if (!trace && services.options().spans) trace = services.options().spans->start_trace();
  if (!is_sampled(trace)) return;
  journal_.traceparent = trace.str();
  journal_.tracestate = trace.state();
}

void Recorder::end_step(std::uint32_t position, Result<Bytes> result) {
  has_ended_step_ = true;
  journal_.steps.update(position, [&](StepRecord& step) {
    PH_CHECK(!step.ended);
    step.ended = now();
    if (result)
      step.value = {std::move(*result)};
    else
      step.error = StoredError::of(result.error());
    if (!journal_.traceparent.empty())
      export_span(position, std::string(to_string(step.kind)) + ' ' + step.name, step.began, step.error);
  });
}

void Recorder::cancel_step(std::uint32_t position) {
  journal_.steps.update(position, [this](StepRecord& step) { step.cancel = journal_.earlier_cancels; });
  end_step(position, Error::of(kCancelledReason, "the workflow was cancelled"));
}

void Recorder::give_up(std::string_view message, Bytes body, const CallerInfo& caller, std::uint64_t number) {
  const auto tag =
      fmt::format("{}{:016x}-{}", kUntakenTag, cell_.services().executor().random_bits(), number);
  cell_.durable()->send_with_save({.receiver = cell_.id(),
                                   .tag = tag,
                                   .name = std::string(message),
                                   .body = std::move(body),
                                   .origin = SentOrigin::of(caller ? counted(caller) : nullptr, {}).text()});
}

void Recorder::give_up_signals() {
  for (const auto& [key, signal] : journal_.signals)
    if (!mutated(Mutation::drops_untaken_signals))
      give_up(key.first, signal.value.bytes, caller_of(signal.caller), key.second);
  journal_.signals.clear();
}

void Recorder::end(Result<Bytes> output) {
  using enum WorkflowStatus;
  const bool was_cancelled =
      journal_.cancellation == Cancellation::delivered || journal_.earlier_cancels != 0;
  journal_.status = output ? completed : was_cancelled ? cancelled : failed;
  journal_.ended = now();
  cell_.setup().figures->note_workflow_end(
      detail::kEnumNames<WorkflowStatus>[static_cast<std::size_t>(journal_.status)],
      journal_.status == failed ? &output.error() : nullptr, cell_.services().executor().rough_now());
  journal_.step.clear();
  give_up_signals();
  if (output)
    journal_.output = {std::move(*output)};
  else
    journal_.error = StoredError::of(detail::as_answer(as_final(output.error())));
  if (!journal_.traceparent.empty())
    export_span(0, "workflow " + cell_.worker_class()->type, journal_.started, journal_.error);
}

/// Each activation derives the same ids, because a step can end on another node than it began.
Trace Recorder::trace_of(std::uint32_t position) const {
  if (journal_.traceparent.empty()) return {};
  auto trace = Trace::parse(journal_.traceparent);
  if (!trace) return {};
  trace->span = std::bit_cast<SpanId>(hash64(journal_.key_of(position)) | 1U);
  return trace->with_state(journal_.tracestate);
}

void Recorder::export_span(std::uint32_t position, std::string name, WallTime began,
                           const std::optional<StoredError>& error) const {
  const auto& spans = cell_.services().options().spans;
  const auto trace = trace_of(position);
  if (!spans || !trace) return;
  const auto parent = position == 0 ? Trace::parse(journal_.traceparent).value().span : trace_of(0).span;
  const auto end = cell_.services().executor().now();
  spans->record({trace, parent, Span::Kind::internal, std::move(name),
                 end - std::max(now() - began, Duration()), end, cell_.id(),
                 error ? std::string(to_string(error->code)) : std::string()});
}

}  // namespace processhub::workflow
