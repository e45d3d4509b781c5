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

/// The totals of a poll. The age of the oldest message needs a scan, so in format 3 it is measured less often
/// the more messages wait.
class TotalsReader {
 public:
  void queue(Connection& db, std::uint32_t format, Look::Answer& answer);

 private:
  std::uint64_t affordable_rows_ = kMostCounted;
  std::uint64_t oldest_age_ = 0;
};

}  // namespace processhub::store
