#include "core/worker/message_timing.hpp"

#include "core/worker/worker_engine.hpp"

namespace processhub::runtime {

MessageTiming MessageTiming::begin(WorkerEngine& engine, Sampler& sampler, Time queued, const Trace& trace) {
  const auto now = sampler.note(engine.executor().now());
  const bool is_exported = engine.options().spans && is_sampled(trace);
  return {&engine, std::min(queued, now), now, is_exported ? trace.next() : trace, trace.span, is_exported};
}

void MessageTiming::end(const CellContext& worker, MessageFigures& figures, Time held,
                        const Error* error) const {
  const auto now = engine->executor().now();
  const auto handled = held != Time() ? held : now;
  Breakdown times{.handler = handled - began};
  if (queued != Time()) times.mailbox = began - queued;
  if (held != Time()) times.store = now - held;
  figures.note(times);
  // The code only: an error's text may quote the message.
  const auto code = error != nullptr ? to_string(error->code) : std::string_view();
  if (auto& slow = engine->slow_calls(); slow.would_keep(times.total(), now))
    slow.note({now, worker.id(), figures.type, figures.message, times, std::string(code),
               is_sampled(trace) ? trace : Trace()});
  if (!is_exported) return;
  auto& spans = *engine->options().spans;
  using Kind = Span::Kind;
  if (times.mailbox)
    spans.record({trace.next(), caller, Kind::internal, "mailbox", queued, began, worker.id()});
  Span handler{trace, caller,  Kind::server, figures.type + "/" + figures.message,
               began, handled, worker.id(),  std::string(code)};
  if (worker.setup().hosted) handler.attributes.emplace_back("processhub.executor", "process");
  spans.record(std::move(handler));
  if (times.store) spans.record({trace.next(), caller, Kind::internal, "save", held, now, worker.id()});
}

/// Only a traced one waits for its save, because anything that is held costs the worker another turn.
void MessageTiming::end_cast(const CellContext& worker, MessageFigures& figures, const Error* error) const {
  auto* const durable = worker.durable();
  if (!is_exported || error != nullptr || durable == nullptr || durable->saves.is_passive())
    return end(worker, figures, {}, error);
  durable->hold([timing = *this, &worker, &figures, held = engine->executor().now()] {
    timing.end(worker, figures, held, nullptr);
  });
}

}  // namespace processhub::runtime
