// CallerReply: the way back to whoever called a worker, at most once, whatever happens to the worker or its
// handler.
#pragma once

#include <atomic>
#include <memory>
#include <utility>

#include "core/api/sending.hpp"
#include "core/protocol/event.hpp"
#include "core/worker/durable/open_reply.hpp"
#include "core/worker/event_port.hpp"
#include "core/worker/executor.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

/// The first answer counts. A handler that throws while it holds the reply ends the
/// call `worker_crashed`.
class CallerReply final : public OpenReply {
 public:
  /// `port` lives as long as `cell`.
  CallerReply(EventPort& port, CellPtr cell, protocol::ReplyRef to)
      : port_(&port), cell_(std::move(cell)), to_(to) {}

  /// For the next call, if nobody else has kept this object.
  void reopen(const CellPtr& cell, protocol::ReplyRef to) {
    cell_ = cell;
    to_ = to;
    done_.store(false, std::memory_order_relaxed);
  }
  void finish(Result<Bytes> answer) override;
  bool done() const override { return done_.load(std::memory_order_relaxed); }
  void abandon() override {
    if (!done_.exchange(true)) cell_ = nullptr;
  }

 private:
  EventPort* port_;
  CellPtr cell_;
  protocol::ReplyRef to_;
  std::atomic<bool> done_{false};
};

inline bool wants_answer(const protocol::PostedMessage& message) { return static_cast<bool>(message.reply); }

/// Answers a message that no handler will see.
void answer_now(EventPort& port, protocol::PostedMessage& message, Result<Bytes> answer);

inline bool is_doorbell(const protocol::PostedMessage& message) {
  return message.message == kDoorbell && !wants_answer(message);
}

}  // namespace processhub::runtime
