#include "core/store/sqlite/sqlite.hpp"

#include <system_error>

namespace processhub::store {

Sqlite::Sqlite(const std::string& path, int mode) {
  if (sqlite3_libversion_number() < 3'038'000)  // the first with built-in JSON functions and `->>`
    throw SqliteError(SQLITE_ERROR,
                      std::string("SQLite 3.38 or later is needed, not ") + sqlite3_libversion());
  sqlite3* db = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &db, mode | SQLITE_OPEN_NOMUTEX, nullptr);
  db_.reset(db);
  if (code != SQLITE_OK) fail();
  sqlite3_extended_result_codes(db, 1);
  sqlite3_busy_timeout(db, kBusyTimeoutMs);
}

void Sqlite::fail() const {
  const int code = db_ ? sqlite3_extended_errcode(db_.get()) : SQLITE_NOMEM;
  std::string why = db_ ? sqlite3_errmsg(db_.get()) : "out of memory";
  // Its "disk I/O error" may be a disk that is full.
  if (const int cause = (code & 0xff) == SQLITE_IOERR ? sqlite3_system_errno(db_.get()) : 0; cause != 0)
    why += ": " + std::generic_category().message(cause);
  throw SqliteError(code, why);
}

void Sqlite::run(const char* sql) {
  if (sqlite3_exec(db_.get(), sql, nullptr, nullptr, nullptr) != SQLITE_OK) fail();
}

std::int64_t Sqlite::number(const char* sql) {
  return static_cast<std::int64_t>(Statement(*this, sql).only_number());
}

Statement::Statement(Sqlite& db, const char* sql) : db_(db) {
  sqlite3_stmt* statement = nullptr;
  if (sqlite3_prepare_v2(db.get(), sql, -1, &statement, nullptr) != SQLITE_OK) db.fail();
  statement_.reset(statement);
}

bool Statement::step() {
  const int code = sqlite3_step(statement_.get());
  if (code == SQLITE_ROW) return true;
  if (code != SQLITE_DONE) db_.fail();
  sqlite3_reset(statement_.get());
  return false;
}

std::string_view Statement::text(int column) const {
  const auto* data = static_cast<const char*>(sqlite3_column_blob(statement_.get(), column));
  return {data == nullptr ? "" : data,
          static_cast<std::size_t>(sqlite3_column_bytes(statement_.get(), column))};
}

void Statement::bind(int at, std::uint64_t value) {
  if (sqlite3_bind_int64(statement_.get(), at, static_cast<std::int64_t>(value)) != SQLITE_OK) db_.fail();
}

void Statement::bind(int at, std::string_view text) {
  const auto size = static_cast<sqlite3_uint64>(text.size());
  const auto* data = text.empty() ? "" : text.data();  // no pointer would be no text
  if (sqlite3_bind_text64(statement_.get(), at, data, size, SQLITE_STATIC, SQLITE_UTF8) != SQLITE_OK)
    db_.fail();
}

void Statement::bind(int at, const Blob& blob) {
  const auto size = static_cast<sqlite3_uint64>(blob.bytes.size());
  if (sqlite3_bind_blob64(statement_.get(), at, blob.bytes.data(), size, SQLITE_STATIC) != SQLITE_OK)
    db_.fail();
}

}  // namespace processhub::store
