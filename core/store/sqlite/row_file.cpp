#include "core/store/sqlite/row_file.hpp"

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <stdexcept>
#include <system_error>

#include "core/base/hash.hpp"
#include "core/store/sqlite/file_modes.hpp"
#include "core/store/sqlite/sqlite.hpp"
#include "core/store/sqlite/store_file.hpp"

namespace processhub::store {

namespace {

constexpr std::int64_t kRowFileApplication = 0x50487267;  // "PHrg"
constexpr std::int64_t kRowFileFormat = 1;                // docs/durable-format.md has all of them
/// So that a copy of the file alone is complete. It waits for no reader.
constexpr const char* kEmptyLog =
    "PRAGMA busy_timeout = 0; PRAGMA wal_checkpoint(TRUNCATE); PRAGMA busy_timeout = 5000";
constexpr const char* kNoRowFile = "is not a registry file, or its header is damaged";

/// The file's checksum is the sum of these, so a transaction updates it without reading other rows.
std::uint64_t row_checksum(std::string_view key, std::string_view value) {
  return hash64(key) * 0x9E3779B97F4A7C15ULL ^ hash64(value);
}

std::runtime_error damaged_file(const std::string& how) {
  return std::runtime_error(
      "is damaged (" + how +
      "); restore a copy, or delete it with its -wal and -shm files to start without it");
}

/// False: the file is new. Throws if it is not this hub's.
bool has_row_tables(Sqlite& db, const std::string& hub_id) {
  const auto application = db.number("PRAGMA application_id");
  const auto format = db.number("PRAGMA user_version");
  if (application == 0 && format == 0 && db.number("SELECT count(*) FROM sqlite_master") == 0) return false;
  if (application != kRowFileApplication) throw std::runtime_error("is a database, but not a registry file");
  if (format > kRowFileFormat)
    throw std::runtime_error("was written by a later version (format " + std::to_string(format) + ")");
  Statement owner(db, "SELECT hub_id FROM about");
  if (!owner.with().step()) throw damaged_file("it names no hub");
  if (owner.text(0) != hub_id)
    throw std::runtime_error("belongs to the hub '" + std::string(owner.text(0)) + "'");
  return true;
}

/// Returns the checksum; none if the file is new.
std::optional<std::uint64_t> read_all_rows(Sqlite& db, const std::string& hub_id,
                                           const RowFile::ReadRow& read_row) try {
  db.run("BEGIN");
  std::optional<std::uint64_t> checksum;
  if (has_row_tables(db, hub_id)) {
    if (Statement pages(db, "PRAGMA integrity_check(1)"); pages.with().step() && pages.text(0) != "ok")
      throw damaged_file("SQLite's integrity check fails");
    checksum = 0;
    Statement rows(db, "SELECT key, value FROM rows");
    for (rows.with(); rows.step();) {
      if (!read_row(rows.text(0), rows.text(1))) throw damaged_file("a row cannot be decoded");
      *checksum += row_checksum(rows.text(0), rows.text(1));
    }
    if (*checksum != Statement(db, "SELECT checksum FROM about").with().only_number())
      throw damaged_file("its checksum is wrong");
  }
  db.run("COMMIT");
  return checksum;
} catch (const SqliteError& error) {
  const int code = error.code() & 0xff;
  if (code == SQLITE_NOTADB) throw std::runtime_error(kNoRowFile);
  if (code == SQLITE_CORRUPT || code == SQLITE_ERROR) throw damaged_file(error.what());
  throw;
}

void create_row_tables(Sqlite& db, const std::string& hub_id) {
  db.run(R"(BEGIN IMMEDIATE;
    CREATE TABLE about (hub_id TEXT NOT NULL, checksum INTEGER NOT NULL);
    CREATE TABLE rows (key BLOB PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;
    PRAGMA application_id = 0x50487267; PRAGMA user_version = 1)");
  Statement(db, "INSERT INTO about VALUES (?, 0)").with(hub_id).run();
  db.run("COMMIT");
}

/// SQLite takes a file of one byte for an empty database, and overwrites it.
const std::string& refuse_single_byte(const std::string& path) {
  if (std::error_code none; std::filesystem::file_size(path, none) == 1) throw std::runtime_error(kNoRowFile);
  return path;
}

/// A node that has just been killed may still hold the lock.
FileLock lock_row_file(const std::string& path) {
  FileLock lock(std::filesystem::weakly_canonical(path).string() + ".lock");
  try {
    lock.lock(std::chrono::seconds(2));
  } catch (const std::system_error& error) {
    if (error.code().value() != EBUSY) throw;
    throw std::runtime_error("is in use; each node needs a file of its own");
  }
  return lock;
}

}  // namespace

struct RowFile::Open {
  explicit Open(const std::string& path)
      : lock(lock_row_file(path)), db(create_private_file(refuse_single_byte(path))) {}

  FileLock lock;  ///< until its descriptor is closed
  Sqlite db;
  std::uint64_t checksum = 0;
};

void RowFile::check(const std::string& path, const std::string& hub_id, const ReadRow& read_row) {
  if (!std::filesystem::exists(path)) return;
  refuse_single_byte(path);
  // When it closes, a reader leaves behind the log that it made, and a writer copies one that it found.
  Sqlite db(path, std::filesystem::exists(path + "-wal") ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE);
  read_all_rows(db, hub_id, read_row);
  check_files_can_be_private(db);
}

RowFile::RowFile(const std::string& path, const std::string& hub_id, const ReadRow& read_row)
    : open_(std::make_unique<Open>(path)) {
  auto& db = open_->db;
  const auto checksum = read_all_rows(db, hub_id, read_row);
  make_files_private(db);
  // A copy by VACUUM INTO has no log, and SQLite refuses a checkpoint until a read has opened one.
  db.run("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; SELECT 1 FROM sqlite_schema");
  if (!checksum) create_row_tables(db, hub_id);
  open_->checksum = checksum.value_or(0);
  db.run(kEmptyLog);
}

RowFile::~RowFile() = default;

void RowFile::write(const Changes& changes, bool replaces_all) {
  auto& db = open_->db;
  int has_moved = 0;
  sqlite3_file_control(db.get(), "main", SQLITE_FCNTL_HAS_MOVED, &has_moved);
  if (has_moved != 0)
    throw std::runtime_error(
        "was deleted or replaced; stop this node, delete the -wal and -shm files, and start it");
  if (sqlite3_get_autocommit(db.get()) == 0) db.run("ROLLBACK");  // of a write that failed
  db.run("BEGIN IMMEDIATE");
  if (replaces_all) db.run("DELETE FROM rows");
  auto checksum = replaces_all ? 0 : open_->checksum;
  Statement select(db, "SELECT value FROM rows WHERE key = ?");
  Statement replace(db, "REPLACE INTO rows VALUES (?, ?)");
  Statement erase(db, "DELETE FROM rows WHERE key = ?");
  for (const auto& [key, value] : changes) {
    const auto before = select.with(Blob{key}).step() ? row_checksum(key, select.text(0)) : 0;
    select.reset();
    const auto after = value ? row_checksum(key, *value) : 0;
    if (before == after) continue;
    (value ? replace.with(Blob{key}, Blob{*value}) : erase.with(Blob{key})).run();
    checksum += after - before;
  }
  Statement(db, "UPDATE about SET checksum = ?").with(checksum).run();
  db.run("COMMIT");
  open_->checksum = checksum;
  db.run(kEmptyLog);
}

}  // namespace processhub::store
