#include "core/worker/message_timing.hpp"

#include "core/worker/cell_context.hpp"

namespace processhub::runtime {

namespace {

Breakdown times_between(Time queued, Time began, Time held, Time now) {
  Breakdown times{.handler = std::max((held != Time() ? held : now) - began, Duration())};
  if (queued != Time()) times.mailbox = std::max(began - queued, Duration());
  if (held != Time()) times.store = now - held;
  return times;
}

/// The code only: an error's text may quote the message.
std::string_view code_of(const Error* error) { return error != nullptr ? to_string(error->code) : ""; }

}  // namespace

void RoughTiming::end(const CellContext& worker, const MessageFigures& figures, Time held,
                      const Error* error) const {
  constexpr std::chrono::milliseconds kMoreThanOneTick{15};
  auto& services = worker.services();
  const auto now = services.executor().rough_now();
  if (now - (queued != Time() ? queued : began) < kMoreThanOneTick) return;
  const auto times = times_between(queued, began, held, now);
  if (auto& slow = services.slow_calls(); slow.would_keep(times, now))
    slow.note({now, worker.id(), figures.type, figures.message, times, std::string(code_of(error))});
}

void MessageTiming::end(const CellContext& worker, MessageFigures& figures, Time held,
                        const Error* error) const {
  constexpr std::chrono::milliseconds kLongestTick{10};
  const auto now = worker.services().executor().now();
  const auto handled = held != Time() ? held : now;
  auto times = times_between(queued, began, held, now);
  const auto waited = times.mailbox;
  if (!is_wait_sampled) times.mailbox.reset();
  figures.note(times);
  if (waited > kLongestTick) times.mailbox = waited;
  const auto code = code_of(error);
  if (auto& slow = worker.services().slow_calls(); slow.would_keep(times, now))
    slow.note({now, worker.id(), figures.type, figures.message, times, std::string(code),
               is_sampled(trace) ? trace : Trace()});
  if (!is_exported) return;
  auto& spans = *worker.services().options().spans;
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
  if (!is_exported || error != nullptr || durable == nullptr || durable->is_passive())
    return end(worker, figures, {}, error);
  durable->hold([timing = *this, &worker, &figures, held = worker.services().executor().now()] {
    timing.end(worker, figures, held, nullptr);
  });
}

}  // namespace processhub::runtime
