// The worker type "explorer" of the simulator's own tests. Each of its messages uses one part of ctx(), so
// that hosts send every kind of request.
//
// A durable explorer books the number of each message in its state, as a Ledger does. The check for double
// bookings (I12) then covers its coroutines and transactions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "processhub/worker.hpp"

namespace processhub::sim {

const WorkerClass& explorer_class();

/// What an explorer can be asked to do.
const std::vector<std::string>& explorer_actions();

struct ExplorerMessage {
  std::string name{};
  Bytes body{};
};
/// `peer`: the child that the action calls, monitors or sends to. `number`: unique in the simulation.
ExplorerMessage explorer_message(const std::string& action, const std::string& peer, std::uint64_t number);

}  // namespace processhub::sim
