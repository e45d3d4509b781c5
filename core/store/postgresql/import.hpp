// An Import in PostgreSQL: the only request whose transaction takes several round trips.
#pragma once

#include "core/store/postgresql/connection.hpp"

namespace processhub::store {

/// After an exception, its transaction may be open.
Import::Answer import_contents(Connection& db, std::uint32_t format, const Contents& contents);
/// Whether an attempt has committed although it has thrown.
bool is_imported(Connection& db, const Contents& contents);

}  // namespace processhub::store
