// Admission: how a message gets into a worker's mailbox. It enforces mailbox_limit, mailbox_bytes and
// mailbox_policy, and runs an inline handler on the spot. Any thread.
#pragma once

#include <cstdint>
#include <memory>

#include "core/worker/effects_left.hpp"
#include "core/worker/worker_table.hpp"
#include "processhub/config.hpp"

namespace processhub::runtime {

/// Which way a message came.
enum class Path : std::uint8_t {
  loop,    ///< from the core: taken by every worker that is neither frozen nor gone; never waits
  direct,  ///< from a thread of this process: taken only by a worker that is up and may run
};

class Admission {
 public:
  Admission(WorkerEngine& engine, const HubConfig& config);

  /// False, and the message is untouched: the worker does not take messages on this path. True also if the
  /// mailbox was full, which the sender is notified of. It may take more messages for this worker from
  /// `left`.
  bool deliver(std::uint64_t serial, protocol::PostedMessage& message, Path path, EffectsLeft& left);
  /// Shard lock.
  bool accepts(const WorkerCell& cell, Path path) const;
  bool half_full(const MailQueue& queue) const {
    return queue.messages() >= most_messages_ / 2 || std::uint64_t{queue.weight()} * 64 >= most_bytes_ / 2;
  }

 private:
  enum class Policy : std::uint8_t { reject, drop_oldest, block };

  bool full(const WorkerCell& cell, const protocol::PostedMessage& message) const;
  bool may_wait(const WorkerCell& cell, Path path) const;
  MailQueue make_room(WorkerCell& cell, const protocol::PostedMessage& message) const;
  void hold_back(WorkerTable::Locked& shard, const CellPtr& cell, protocol::PostedMessage& message);
  void admit(WorkerTable::Locked& shard, const CellPtr& cell, protocol::PostedMessage& message,
             EffectsLeft& left);

  WorkerEngine& engine_;
  const std::uint32_t most_messages_;
  const std::uint64_t most_bytes_;
  const Policy policy_;
  const Error full_;  ///< worded once: a flood meets it for each message
};

}  // namespace processhub::runtime
