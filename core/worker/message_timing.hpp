// The times of one message on its way through a worker. Each message has RoughTiming, which finds the slow
// ones. A sample has MessageTiming instead, which also becomes figures and spans.
#pragma once

#include <optional>

#include "core/api/span.hpp"
#include "core/worker/figures/message_figures.hpp"

namespace processhub::runtime {

class CellContext;

/// When a message has entered its mailbox.
struct QueuedAt {
  Time::rep micros : 63 = 0;    ///< 0: not known
  bool is_sampled : 1 = false;  ///< otherwise it is rough

  Time time() const { return Time(std::int64_t{micros}); }
};

/// By WorkerClock::rough_now().
struct RoughTiming {
  /// Any thread. As MessageTiming::end().
  void end(const CellContext& worker, const MessageFigures& figures, Time held, const Error* error) const;

  Time queued{};
  Time began{};
};

struct MessageTiming {
  /// Any thread. `held`: when its outcome began to wait for the store; zero if it did not. `error` may be
  /// null.
  void end(const CellContext& worker, MessageFigures& figures, Time held, const Error* error) const;
  /// The same for a message without a caller, when its handler has returned. On the worker's turn.
  void end_cast(const CellContext& worker, MessageFigures& figures, const Error* error) const;

  Time queued{};
  Time began{};
  Trace trace{};  ///< for the handler: with a span of its own if it is exported
  SpanId caller{};
  bool is_exported = false;
  bool is_wait_sampled = true;  ///< false: `queued` is rough
};

/// A message that is being handled, for its figures.
struct Measured {
  MessageFigures& figures;
  std::optional<MessageTiming> timing{};
  RoughTiming rough{};  ///< without `timing`
};

}  // namespace processhub::runtime
