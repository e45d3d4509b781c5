// MessageTiming: one timed message on its way through a worker. At its end it becomes figures, an entry among
// the slow calls, and spans.
#pragma once

#include "core/api/span.hpp"
#include "core/worker/figures/message_figures.hpp"

namespace processhub::runtime {

class CellContext;
class WorkerEngine;

struct MessageTiming {
  /// `queued`: zero if it is not known. `trace`: as the message has brought it.
  static MessageTiming begin(WorkerEngine& engine, Sampler& sampler, Time queued, const Trace& trace);

  /// Any thread. `held`: when its outcome began to wait for the store; zero if it did not. `error` may be
  /// null.
  void end(const CellContext& worker, MessageFigures& figures, Time held, const Error* error) const;
  /// The same for a message without a caller, when its handler has returned. On the worker's turn.
  void end_cast(const CellContext& worker, MessageFigures& figures, const Error* error) const;

  WorkerEngine* engine = nullptr;
  Time queued{};
  Time began{};
  Trace trace{};  ///< for the handler: with a span of its own if it is exported
  SpanId caller{};
  bool is_exported = false;
};

}  // namespace processhub::runtime
