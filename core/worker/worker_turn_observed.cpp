// What a turn notes about a message for whoever watches: its caller, its times, and the tap.
#include <algorithm>
#include <utility>

#include "core/api/error_text.hpp"
#include "core/api/trace_mark.hpp"
#include "core/worker/worker_turn.hpp"

namespace processhub::runtime {

namespace {

/// Nobody waits for a cast, so what its handler calls is no part of a call cycle.
Trace trace_in_handler(const protocol::PostedMessage& message) {
  if (!message.trace) return {};
  return wants_answer(message) ? *message.trace : without_mark(*message.trace);
}

}  // namespace

/// Shows the message to whoever watches, and logs it if it has a trace.
void WorkerTurn::note_handled(const protocol::PostedMessage& message, bool is_sent) {
  if (auto* tap = engine_.options().tap; tap != nullptr && !engine_.closing() && tap->open()) {
    const auto kind = message.topic() != nullptr ? "topic" : wants_answer(message) ? "call" : "cast";
    const auto topic = message.shared ? std::string_view(message.shared->topic) : std::string_view();
    tap->note({protocol::Hop::handled,
               kind,
               message.reply.origin,
               cell_->id(),
               message.message,
               topic,
               message.reply.token,
               message.content(),
               message.trace.get(),
               {},
               is_sent});
  }
  if (engine_.flows().is_open() && !has_system_prefix(message.message)) {
    const auto* publication = message.topic();
    note_flow(*cell_, publication != nullptr ? FlowSampler::Way::from_topic : FlowSampler::Way::handled,
              publication != nullptr ? publication->topic : std::string_view());
  }
  if (message.trace)
    engine_.report(protocol::LogLevel::debug,
                   cell_->describe() + " handles " + message.message + ", trace " + message.trace->str());
}

MessageTiming WorkerTurn::begin_timing(Sampler& sampler, const protocol::PostedMessage& message) {
  const auto trace = trace_in_handler(message);
  const auto now = sampler.note(engine_.executor().now());
  const auto queued = std::min(queued_.time(), now);
  const bool is_exported = engine_.options().spans && is_sampled(trace);
  return {queued, now, is_exported ? trace.next() : trace, trace.span, is_exported, queued_.is_sampled};
}

/// UnawaitedReply ends the timing of a handler that answers later.
void WorkerTurn::end_cast(const Measured& cast, const HandlerEntry* handler, bool returned,
                          const std::optional<Error>& refused) {
  if (!returned || refused) [[unlikely]]
    cast.figures.note_error(
        returned ? *refused : Error{ErrorCode::worker_crashed, cell_->describe() + kCrashedBecause + why_},
        engine_.executor().rough_now());
  if (handler != nullptr && handler->answers_later) return;
  if (returned && !refused && !cast.timing) [[likely]]
    return cast.rough.end(*cell_, cast.figures, {}, nullptr);
  const auto error = returned ? refused : Error{ErrorCode::worker_crashed};
  const auto* failure = error ? &*error : nullptr;
  cast.timing ? cast.timing->end_cast(*cell_, cast.figures, failure)
              : cast.rough.end(*cell_, cast.figures, {}, failure);
}

/// Of a handler that has a caller, or answers later.
void WorkerTurn::watch_handler(const protocol::PostedMessage& message, const HandlerEntry* handler,
                               Delivery& delivery) {
  auto& turn = cell_->turn();
  if (cell_->durable() == nullptr) running_code.handler = turn.waiting.number_run();
  turn.called = {running_code.handler, message.caller};
  if (handler == nullptr || !handler->answers_later || !delivery.reply) return;
  delivery.reply =
      turn.waiting.add({running_code.handler, &handler->name, engine_.executor().rough_now(), message.caller},
                       std::move(delivery.reply));
}

void WorkerTurn::on_handler_returned() {
  cell_->turn().called = {};
  if (cell_->durable() == nullptr) running_code.handler = 0;
}

}  // namespace processhub::runtime
