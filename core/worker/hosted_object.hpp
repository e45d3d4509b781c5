// HostedObject: stands in for a worker whose object lives in a host process. To the life cycle it is an
// ordinary Worker that throws when its host has died. This interface has what differs. Turns of the worker
// only.
#pragma once

#include <cstdint>

#include "core/protocol/event.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

/// What the death of its host means for one worker.
struct HostLoss {
  bool is_suspect = false;  ///< its code probably caused the death
  bool counts = false;      ///< towards max_restarts
  bool had_begun = false;   ///< the host had begun what the worker was last asked to do

  /// As if that code had thrown.
  bool is_own_exception() const { return is_suspect && had_begun; }
};

class HostedObject : public Worker {
 public:
  /// A coroutine or a posted function waits that a move must not lose.
  virtual bool is_waiting() const = 0;
  virtual bool has_background_work() const = 0;
  virtual void stop_awaiting_spawned() = 0;

  /// Queues a message that follows the next one, so that the host gets both in one write. It must stay in
  /// place until that next one has been handled.
  virtual void send_ahead(const protocol::PostedMessage& message) = 0;
  /// The host goes on with the next of those messages, so the turn must handle it now.
  virtual bool has_run_ahead() const = 0;
  /// Forgets the rest of them. Returns how many a host that has died may have begun.
  virtual std::uint32_t end_batch() = 0;
  /// Waits for the next of those messages, and ignores its outcome: the worker has been given up. May throw.
  virtual void ignore_next() = 0;
};

}  // namespace processhub::runtime
