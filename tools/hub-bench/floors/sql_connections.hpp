// Connections to the two databases, for the floors. Errors throw.
#pragma once

#include <libpq-fe.h>
#include <sqlite3.h>

#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace processhub::hub_bench {

/// As durable as a store.
class SqliteFile {
 public:
  struct Close {
    void operator()(sqlite3* db) const { sqlite3_close(db); }
    void operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }
  };
  using Statement = std::unique_ptr<sqlite3_stmt, Close>;

  explicit SqliteFile(const std::string& path) {
    sqlite3* db = nullptr;
    const int code = sqlite3_open(path.c_str(), &db);
    db_.reset(db);
    if (code != SQLITE_OK) fail();
    run("PRAGMA busy_timeout = 5000; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL");
  }
  Statement prepare(const char* sql) const {
    sqlite3_stmt* statement = nullptr;
    if (sqlite3_prepare_v2(db_.get(), sql, -1, &statement, nullptr) != SQLITE_OK) fail();
    return Statement(statement);
  }
  void run(const std::string& sql) const {
    if (sqlite3_exec(db_.get(), sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK) fail();
  }
  [[noreturn]] void fail() const {
    throw std::runtime_error(std::string("SQLite: ") + sqlite3_errmsg(db_.get()));
  }

 private:
  std::unique_ptr<sqlite3, Close> db_{};
};

/// To PostgreSQL.
class Connection {
 public:
  explicit Connection(const std::string& where) : db_(PQconnectdb(where.c_str())) {
    if (PQstatus(db_.get()) != CONNECTION_OK) fail();
  }
  int socket() const { return PQsocket(db_.get()); }
  /// `values` are binary, as those of the store: hexadecimal text would slow down the floor alone.
  std::string run(const char* sql, const std::vector<std::string>& values = {}) {
    std::vector<const char*> bytes;
    std::vector<int> sizes;
    for (const auto& value : values) {
      bytes.push_back(value.data());
      sizes.push_back(static_cast<int>(value.size()));
    }
    const std::vector<int> binary(values.size(), 1);
    const std::unique_ptr<PGresult, Free> result(PQexecParams(db_.get(), sql, static_cast<int>(bytes.size()),
                                                              nullptr, bytes.data(), sizes.data(),
                                                              binary.data(), 0));
    const auto status = PQresultStatus(result.get());
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) fail();
    return PQntuples(result.get()) == 0 ? std::string() : PQgetvalue(result.get(), 0, 0);
  }

 private:
  struct Free {
    void operator()(PGconn* db) const { PQfinish(db); }
    void operator()(PGresult* result) const { PQclear(result); }
  };
  [[noreturn]] void fail() const {
    throw std::runtime_error(std::string("PostgreSQL: ") + PQerrorMessage(db_.get()));
  }
  const std::unique_ptr<PGconn, Free> db_;
};

}  // namespace processhub::hub_bench
