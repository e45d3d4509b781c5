// Keeps an SQLite file, with its -wal and -shm, from the other users of the machine. SQLite creates those two
// with the permissions of the file. Any thread.
#pragma once

#include <string>

#include "core/store/sqlite/sqlite.hpp"

namespace processhub::store {

/// Creates the file for its owner only, unless it exists. Returns `path`. Throws std::system_error.
/// The caller holds the file's FileLock, because closing a descriptor drops SQLite's locks in this process.
std::string create_private_file(const std::string& path);
/// Removes the rights of others. Call it only for a file that is known to be ours. Throws, with the cure.
void make_files_private(Sqlite& db);
/// Throws what make_files_private() would for a file of another user, and changes nothing.
void check_files_can_be_private(Sqlite& db);

}  // namespace processhub::store
