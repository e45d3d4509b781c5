// The handlers that the library adds to a worker's class. Turns of the worker only.
#pragma once

#include "core/worker/worker_cell.hpp"

namespace processhub::runtime {

/// For the stop of an entity, and the rebuild of a view. Null: the message is neither.
const HandlerEntry* builtin_handler(const WorkerCell& cell, const protocol::PostedMessage& message);

}  // namespace processhub::runtime
