// The requests that PostgreSQL gets one by one: polls, housekeeping, and those of tools.
#pragma once

#include "core/store/postgresql/connection.hpp"

namespace processhub::store {

/// Read, and the requests of format 2 that are neither batched nor an Import.
Answer carry_out_single(Connection& db, const Request& request);
Totals read_totals(Connection& db);

}  // namespace processhub::store
