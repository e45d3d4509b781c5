// TotalsReader: the totals of a poll. The age of the oldest message needs a scan, so in format 3 it is
// measured less often the more messages wait. The thread of the connection.
#pragma once

#include <cstdint>

#include "core/store/postgresql/connection.hpp"
#include "core/store/store.hpp"

namespace processhub::store {

class TotalsReader {
 public:
  void queue(Connection& db, std::uint32_t format, Look::Answer& answer);

 private:
  std::uint64_t affordable_rows_ = kMostCounted;
  std::uint64_t oldest_age_ = 0;
};

}  // namespace processhub::store
