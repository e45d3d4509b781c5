// EitherStore: a new store of the hub `probe` on SQLite or PostgreSQL, for tests that run the same SQL on
// both.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/store/sqlite/sqlite.hpp"
#include "core/store/sqlite/sqlite_store.hpp"
#include "tests/live/store/postgresql_node.hpp"

namespace postgresql_test {

enum class Database : std::uint8_t { sqlite, postgresql, pgbouncer };

inline bool has_pgbouncer() { return is_here() && std::filesystem::exists(kPgbouncer); }

class EitherStore {
 public:
  explicit EitherStore(Database database) {
    if (database != Database::sqlite) server_.emplace();
    if (database == Database::pgbouncer) pooler_.emplace(server_->add_pooler());
    REQUIRE(eventually([this] { return open().ok(); }));
  }

  bool is_sqlite() const { return !server_; }
  Server& server() { return server_.value(); }
  /// As the option `store` takes it.
  std::string address() const {
    return server_ ? server_->where() + (pooler_ ? kPooled : "") : "sqlite:" + file_;
  }
  processhub::Result<std::unique_ptr<store::Backend>> open() const {
    return server_ ? store::open_postgresql(address(), "probe") : store::open_sqlite(file_, "probe");
  }

  /// Runs one statement, whose tables have their names in PostgreSQL. Returns the first column as lines.
  std::string sql(std::string statement) const {
    if (server_) {
      auto psql = server_->begin_sql(statement);
      auto lines = psql.read_rest(600s);
      REQUIRE_MESSAGE(psql.wait_exit(60s) == 0, statement);
      return lines;
    }
    constexpr std::string_view kPrefix = "processhub_";
    for (auto at = statement.find(kPrefix); at != std::string::npos; at = statement.find(kPrefix))
      statement.erase(at, kPrefix.size());
    store::Sqlite db(file_);
    std::string lines;
    for (store::Statement row(db, statement.c_str()); row.step();) lines.append(row.text(0)) += '\n';
    return lines;
  }

 private:
  live::TempDir folder_{};
  std::string file_ = folder_.path() / "store.db";
  std::optional<Server> server_{};
  std::optional<Process> pooler_{};
};

}  // namespace postgresql_test
