#include "tools/hub-bench/floors/plain_bank.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "tools/hub-bench/floors/sql_connections.hpp"

namespace processhub::hub_bench {
namespace {

/// From a table of numbers `n` and one of entities `e`. The partition matters only for reminders.
constexpr const char* kCopies =
    " (id, part, lease, activation, lost, revision, saved, newest_call, record) SELECT 'purse/' || n.i, "
    "e.part, 0, 0, "
    "false, 1, e.saved, 0, e.record FROM ";

class SqliteBank final : public PlainBank {
 public:
  explicit SqliteBank(const std::string& folder) : store_(folder + "/store.db"), db_(folder + "/plain.db") {
    db_.run(
        "CREATE TABLE accounts (id TEXT PRIMARY KEY, holder INTEGER, revision INTEGER, record BLOB) WITHOUT "
        "ROWID;"
        "CREATE TABLE messages (receiver TEXT, number INTEGER, body BLOB, PRIMARY KEY (receiver, number)) "
        "WITHOUT ROWID");
  }

  void fill_store(std::uint64_t count) override {
    SqliteFile(store_).run(
        fmt::format("{} INSERT INTO entities {} n CROSS JOIN (SELECT * FROM entities LIMIT 1) e; PRAGMA "
                    "wal_checkpoint(TRUNCATE)",
                    numbers(1, count), kCopies));
  }
  void fill(std::uint64_t count) override {
    db_.run(numbers(0, count) + "INSERT INTO accounts SELECT 'purse/' || i, 0, 0, randomblob(100) FROM n");
  }

  void transfer(const Ids& from, const Ids& to) override {
    const auto* save = "UPDATE accounts SET revision = revision + 1, record = randomblob(100) WHERE id = ?1";
    db_.run("BEGIN IMMEDIATE");
    each(from, save);
    each(to, "INSERT INTO messages VALUES (?1, ?2, zeroblob(60))");
    db_.run("COMMIT; BEGIN IMMEDIATE");
    each(to, kReadInbox);
    each(to, save);
    each(to, "DELETE FROM messages WHERE receiver = ?1 AND number = ?2");
    db_.run("COMMIT");
  }
  void activate(const Ids& ids) override {
    db_.run("BEGIN IMMEDIATE");
    each(ids, "SELECT record FROM accounts WHERE id = ?1");
    each(ids, "UPDATE accounts SET holder = holder + 1 WHERE id = ?1");
    each(ids, kReadInbox);
    db_.run("COMMIT");
  }

 private:
  static constexpr const char* kReadInbox =
      "SELECT * FROM messages WHERE receiver = ?1 ORDER BY number LIMIT 128";

  static std::string numbers(std::uint64_t from, std::uint64_t end) {
    return fmt::format("WITH RECURSIVE n(i) AS (VALUES ({}) UNION ALL SELECT i + 1 FROM n WHERE i + 1 < {})",
                       from, end);
  }
  /// ?1 is the id, ?2 its index.
  void each(const Ids& ids, const char* sql) const {
    const auto statement = db_.prepare(sql);
    for (std::size_t at = 0; at < ids.size(); ++at) {
      sqlite3_bind_text(statement.get(), 1, ids[at].c_str(), -1, SQLITE_STATIC);
      sqlite3_bind_int64(statement.get(), 2, static_cast<std::int64_t>(at));
      int code = SQLITE_ROW;
      while (code == SQLITE_ROW) code = sqlite3_step(statement.get());
      if (code != SQLITE_DONE) db_.fail();
      sqlite3_reset(statement.get());
    }
  }

  const std::string store_;
  const SqliteFile db_;
};

class PostgresqlBank final : public PlainBank {
 public:
  explicit PostgresqlBank(const std::string& where) : db_(where) {
    db_.run(
        R"(CREATE TABLE accounts (id text COLLATE "C" PRIMARY KEY, holder bigint, revision bigint, record bytea) WITH (fillfactor = 80))");
    db_.run(
        R"(CREATE TABLE messages (receiver text COLLATE "C", number bigserial, body bytea, PRIMARY KEY (receiver, number)))");
    db_.run("SET enable_seqscan = off");  // the table of messages is mostly dead rows
  }

  void fill_store(std::uint64_t count) override {
    run(
        fmt::format("INSERT INTO processhub_entities {} generate_series(1, {}) n (i), (SELECT * FROM "
                    "processhub_entities LIMIT 1) e",
                    kCopies, count - 1));
    run("VACUUM ANALYZE processhub_entities");
    run("CHECKPOINT");
  }
  void fill(std::uint64_t count) override {
    run(
        fmt::format("INSERT INTO accounts SELECT 'purse/' || i, 0, 0, repeat('r', 100)::bytea FROM "
                    "generate_series(0, {}) i",
                    count - 1));
    run("VACUUM ANALYZE accounts");
  }

  void transfer(const Ids& from, const Ids& to) override {
    const std::string save =
        "UPDATE accounts SET revision = revision + 1, record = repeat('s', 100)::bytea WHERE id = ANY (" +
        list(1) + ")";
    run("WITH saved AS (" + save + ") INSERT INTO messages (receiver, body) SELECT unnest(" + list(2) +
            "), repeat('b', 60)::bytea",
        {joined(from), joined(to)});
    run("SELECT * FROM messages WHERE receiver = ANY (" + list(1) + ")", {joined(to)});
    run("WITH saved AS (" + save + ") DELETE FROM messages WHERE receiver = ANY (" + list(1) + ")",
        {joined(to)});
  }
  void activate(const Ids& ids) override {
    run("UPDATE accounts SET holder = holder + 1 WHERE id = ANY (" + list(1) + ") RETURNING id, record",
        {joined(ids)});
    run("SELECT * FROM messages WHERE receiver = ANY (" + list(1) + ")", {joined(ids)});
  }

 private:
  static std::string list(int parameter) { return fmt::format("string_to_array(${}::text, ' ')", parameter); }
  static std::string joined(const Ids& ids) { return fmt::format("{}", fmt::join(ids, " ")); }
  void run(const std::string& sql, const std::vector<std::string>& values = {}) {
    db_.run(sql.c_str(), values);
  }

  Connection db_;
};

}  // namespace

std::unique_ptr<PlainBank> sqlite_bank(const std::string& folder) {
  return std::make_unique<SqliteBank>(folder);
}
std::unique_ptr<PlainBank> postgresql_bank(const std::string& where) {
  return std::make_unique<PostgresqlBank>(where);
}

}  // namespace processhub::hub_bench
