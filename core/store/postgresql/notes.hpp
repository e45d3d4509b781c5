// The notes of a store, as rows of processhub_about. The thread of the connection.
#pragma once

#include "core/store/postgresql/connection.hpp"
#include "core/store/store.hpp"

namespace processhub::store {

inline constexpr const char* kPostgresqlMayWriteNotes = R"(
SELECT bool_and(has_table_privilege('processhub_about', what)) FROM unnest(ARRAY['INSERT', 'UPDATE', 'DELETE']) what
)";

Answer read_notes(Connection& db, const ReadNotes& read);
Answer put_note(Connection& db, const PutNote& put);

}  // namespace processhub::store
