// An Import in PostgreSQL: the only request whose transaction takes several round trips.
#pragma once

#include "core/store/postgresql/connection.hpp"

namespace processhub::store {

Import::Answer import_contents(Connection& db, std::uint32_t format, const Contents& contents);

}  // namespace processhub::store
