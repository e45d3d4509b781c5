// CallerReply: the way back to whoever called a worker, at most once, whatever happens to the worker or its
// handler.
#pragma once

#include <atomic>
#include <optional>
#include <utility>

#include "core/protocol/event.hpp"
#include "core/worker/durable/open_reply.hpp"
#include "core/worker/event_port.hpp"
#include "core/worker/executor.hpp"
#include "core/worker/message_timing.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

/// The first answer counts. A handler that throws while it holds the reply ends the
/// call `worker_crashed`.
class CallerReply final : public OpenReply {
 public:
  /// `port` lives as long as `cell`.
  /// So does `clock`, which only a durable worker needs.
  CallerReply(EventPort& port, CellPtr cell, protocol::ReplyRef to, const WorkerClock* clock = nullptr)
      : port_(&port), clock_(clock), cell_(std::move(cell)), to_(to) {}

  /// For the next call, if nobody else has kept this object.
  void reopen(const CellPtr& cell, protocol::ReplyRef to) {
    cell_ = cell;
    to_ = to;
    done_.store(false, std::memory_order_relaxed);
  }
  /// Before anybody else has this object.
  void measure(const Measured& call) {
    figures_ = &call.figures;
    rough_ = call.rough;
    if (call.timing || timing_) [[unlikely]]
      timing_ = call.timing;
  }
  void finish(Result<Bytes> answer) override;
  void on_held() override;
  bool done() const override { return done_.load(std::memory_order_relaxed); }
  void abandon() override {
    if (!done_.exchange(true)) cell_ = nullptr;
  }

 private:
  EventPort* port_;
  const WorkerClock* clock_;
  CellPtr cell_;
  protocol::ReplyRef to_;
  std::atomic<bool> done_{false};
  MessageFigures* figures_ = nullptr;
  std::optional<MessageTiming> timing_{};
  RoughTiming rough_{};
  std::atomic<Time> held_at_{};  ///< only durable workers set it, and they never reopen a reply
};

}  // namespace processhub::runtime
