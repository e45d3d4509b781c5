// The file of an SQLite store: where it may lie, whose it is, and its tables.
#pragma once

#include <cstdint>
#include <string>

#include "core/store/sqlite/sqlite.hpp"
#include "processhub/result.hpp"

namespace processhub::store {

/// Throws if this version does not know it.
void refuse_later_format(std::int64_t format);
/// Refuses a network folder, what this user cannot write, and a log that has lost its file.
Result<void> check_place(const std::string& path);
/// Makes the tables if there are none, and returns the store's id. Throws, before it writes, for a file of
/// another hub, of a later version or of another program.
std::string prepare_file(Sqlite& db, const std::string& hub_id);
/// As check_store().
Result<std::string> check_sqlite(const std::string& path, const std::string& hub_id);

}  // namespace processhub::store
