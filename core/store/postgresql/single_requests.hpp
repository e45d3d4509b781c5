// The requests that have a statement each in PostgreSQL: polls, housekeeping, and those of
// tools. The thread of the connection.
#pragma once

#include <cstdint>

#include "core/store/postgresql/connection.hpp"
#include "core/store/postgresql/task.hpp"

namespace processhub::store {

/// Read, Renew, and the requests of later formats that are neither batched nor an Import. The answer is
/// complete when the transaction finishes.
void queue_single(Connection& db, std::uint32_t format, const Task& task);

}  // namespace processhub::store
