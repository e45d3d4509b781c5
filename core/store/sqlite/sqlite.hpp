// What this project uses of SQLite: a connection and prepared statements, with errors as exceptions. One
// thread at a time.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

namespace processhub::store {

class SqliteError : public std::runtime_error {
 public:
  SqliteError(int code, const std::string& what) : std::runtime_error(what), code_(code) {}
  int code() const { return code_; }

 private:
  int code_;
};

class Sqlite {
 public:
  static constexpr int kBusyTimeoutMs = 5'000;

  explicit Sqlite(const std::string& path, int mode = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE);
  void run(const char* sql);
  std::int64_t number(const char* sql);
  int changed() const { return sqlite3_changes(db_.get()); }
  sqlite3* get() const { return db_.get(); }
  [[noreturn]] void fail() const;

 private:
  struct Close {
    void operator()(sqlite3* db) const { sqlite3_close(db); }
  };
  std::unique_ptr<sqlite3, Close> db_{};
};

/// Bytes, which are no text.
struct Blob {
  std::string_view bytes{};
};

/// Bound texts and bytes must live until the step is done.
class Statement {
 public:
  Statement(Sqlite& db, const char* sql);
  template <class... Args>
  Statement& with(const Args&... args) {
    sqlite3_reset(statement_.get());
    [[maybe_unused]] int at = 0;
    (bind(++at, args), ...);
    return *this;
  }
  /// True: there is a row.
  bool step();
  /// Lets go of the row: the transaction that read it cannot end before.
  void reset() { sqlite3_reset(statement_.get()); }
  /// For one that gives no rows.
  void run() {
    while (step()) {
    }
  }
  /// What `read` makes of the first row, if there is one.
  auto first(auto read) {
    auto found = step() ? std::optional(read(*this)) : std::nullopt;
    reset();
    return found;
  }
  /// Whether there is a row.
  bool exists() {
    return first([](const Statement&) { return true; }).has_value();
  }
  /// The first column of the first row; 0 if there is none.
  std::uint64_t only_number() {
    return first([](const Statement& row) { return row.number(0); }).value_or(0);
  }
  std::uint64_t number(int column) const {
    return static_cast<std::uint64_t>(sqlite3_column_int64(statement_.get(), column));
  }
  std::string_view text(int column) const;
  bool is_null(int column) const { return sqlite3_column_type(statement_.get(), column) == SQLITE_NULL; }

  /// `at` counts from 1.
  void bind(int at, std::uint64_t value);
  void bind(int at, std::string_view text);
  void bind(int at, const Blob& blob);

 private:
  struct Finalize {
    void operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }
  };
  Sqlite& db_;
  std::unique_ptr<sqlite3_stmt, Finalize> statement_{};
};

}  // namespace processhub::store
