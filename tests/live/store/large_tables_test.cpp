// Counts what the database reads for a query among many views, and for an entity that has many idempotency
// keys. `tools/dev soak` sets PH_STORE_ROWS to a million.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <functional>
#include <map>
#include <sstream>
#include <string>

#include "tests/live/store/either_store.hpp"

namespace large_tables_test {

using namespace postgresql_test;

namespace {

struct Reads {
  std::uint64_t rows = 0;   ///< and index entries; in SQLite, steps of its virtual machine
  std::uint64_t pages = 0;  ///< which also show index entries that a scan has passed over
};

/// Counts for all SQLite connections that this process opens while it exists. One thread.
class SqliteCounter {
 public:
  SqliteCounter() { sqlite3_auto_extension(reinterpret_cast<void (*)()>(&on_open)); }
  SqliteCounter(const SqliteCounter&) = delete;
  SqliteCounter& operator=(const SqliteCounter&) = delete;
  ~SqliteCounter() { sqlite3_reset_auto_extension(); }

  static inline Reads total{};

 private:
  static int on_open(sqlite3* db, char** /*error*/, const sqlite3_api_routines* /*api*/) {
    return sqlite3_trace_v2(db, SQLITE_TRACE_PROFILE, &on_statement, db);
  }
  static int on_statement(unsigned /*event*/, void* db, void* statement, void* /*time*/) {
    total.rows += static_cast<std::uint64_t>(
        sqlite3_stmt_status(static_cast<sqlite3_stmt*>(statement), SQLITE_STMTSTATUS_VM_STEP, 1));
    for (const int counter : {SQLITE_DBSTATUS_CACHE_HIT, SQLITE_DBSTATUS_CACHE_MISS}) {
      int pages = 0;
      int unused = 0;
      sqlite3_db_status(static_cast<sqlite3*>(db), counter, &pages, &unused, 1);
      total.pages += static_cast<std::uint64_t>(pages);
    }
    return 0;
  }
};

class LargeStore {
 public:
  explicit LargeStore(Database kind) : database_(kind) {
    if (!database_.is_sqlite())
      for (const auto* option : {"autovacuum", "full_page_writes", "fsync"})
        database_.server().set(option, "off");
    database_.sql("CREATE INDEX by_status ON processhub_views (type, (value ->> 'status'), id)");
    database_.sql("ANALYZE");  // so the planner knows that the tables are empty
  }

  void check() {
    for (int round = 0; round < 7; ++round) use_entity(false);  // PostgreSQL keeps the sixth plan
    const auto empty = use_entity(true);
    fill();
    for (const bool has_statistics : {false, true}) {
      CAPTURE(has_statistics);
      if (has_statistics) database_.sql("ANALYZE");
      figures_ += has_statistics ? "\nafter ANALYZE" : "\nwithout statistics";
      for (const auto& [name, reads] : use_entity(true))
        check_reads(name, reads, {empty.at(name).rows * 5 / 4 + 10, empty.at(name).pages * 3 + 20});
      check_queries();
    }
    database_.sql("DROP INDEX by_status");
    CHECK(find({"order", status("rare"), "", "", 100}, kRare).rows >= rows_);  // a scan would be noticed
    MESSAGE(rows_ << " views and keys" << figures_);
  }

 private:
  static constexpr std::uint64_t kRare = 20;
  static constexpr std::uint64_t kFirstId = 10'000'000;
  static inline const std::string kBusy = "order/busy";

  static std::string id(std::uint64_t n) { return fmt::format("order/{}", kFirstId + n); }
  static std::vector<store::FindViews::Condition> status(const std::string& text) {
    return {{"status", '"' + text + '"'}};
  }

  /// The last third of the orders is `open`. The others are `paid`, but for a few.
  void fill() const {
    const auto numbers = fmt::format(
        "WITH RECURSIVE numbers (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM numbers WHERE n + 1 < {})",
        rows_);
    constexpr const char* kViews = R"sql({0}
INSERT INTO processhub_views SELECT n % 1024, 'order/' || ({1} + n), 'order', 1, 1, CAST('{{"shop":7,"status":' ||
  CASE WHEN n % {2} = 0 THEN '"rare"' WHEN n % {2} = 1 THEN 'null' WHEN n > {3} THEN '"open"' ELSE '"paid"' END
  || '}}' AS {4}) FROM numbers)sql";
    database_.sql(fmt::format(kViews, numbers, kFirstId, rows_ / kRare, rows_ * 2 / 3,
                              database_.is_sqlite() ? "text" : "jsonb"));
    constexpr const char* kKeys = R"sql({}
INSERT INTO processhub_keys (part, receiver, kind, caller, key, request_hash, outcome, answer, expires)
SELECT {}, '{}', n % 2, '', CAST('key-' || n AS {}), 1, 0, '', {} - n FROM numbers)sql";
    database_.sql(fmt::format(kKeys, numbers, store::partition_of(kBusy), kBusy,
                              database_.is_sqlite() ? "blob" : "bytea", store::kLastNumber));
  }

  /// The pooler lends psql the one session that all requests use, which then reports its statistics.
  Reads total() {
    if (database_.is_sqlite()) return SqliteCounter::total;
    database_.server().sql("SELECT pg_stat_force_next_flush()", database_.address());
    constexpr const char* kSums = R"sql(
SELECT concat_ws(' ', sum(pg_stat_get_tuples_returned(oid)), sum(pg_stat_get_blocks_fetched(oid)))
FROM pg_class WHERE relnamespace = 'public'::regnamespace)sql";
    Reads now;
    std::istringstream(database_.server().sql(kSums, database_.address())) >> now.rows >> now.pages;
    return now;
  }

  Reads count(const std::function<void()>& work) {
    const auto before = total();
    work();
    const auto after = total();
    return {after.rows - before.rows, after.pages - before.pages};
  }

  void check_reads(const std::string& name, const Reads& reads, const Reads& most) {
    figures_ += fmt::format("\n  {:36} rows or steps {:6}  pages {:5}", name, reads.rows, reads.pages);
    INFO(name);
    CHECK(reads.rows <= most.rows);
    CHECK(reads.pages <= most.pages);
  }

  std::map<std::string, Reads> use_entity(bool counts) {
    std::map<std::string, Reads> reads;
    const auto ask = [&](const std::string& name, const Batch& batch) {
      const auto work = [&] {
        for (const auto& answer : node_.ask_all(batch)) REQUIRE(outcome_of(answer) == Outcome::done);
      };
      counts ? void(reads[name] = count(work)) : work();
    };
    const auto view = [](const std::string& json) {
      return store::Changes{.view =
                                std::make_shared<const store::View>(store::View{kBusy, "order", 1, json})};
    };
    const auto by = node_.entity(kBusy);
    const store::Key key{{"", fmt::format("new-{}", revision_)}, 1, store::kRetention};
    auto message = message_to(kBusy);
    message.key = std::make_shared<const store::Key>(key);
    Batch sends{node_.send(kBusy), node_.send(kBusy)};
    for (auto& send : sends)
      std::get<store::Send>(send).message = std::make_shared<const store::Message>(message);
    const auto child = store::claim(revision_ + 1, "till", store::gen(1));
    ask("activation", {store::Activate{by}, store::ReadInbox{kBusy}, store::ReadEntries{by}});
    ask("keyed call",
        {store::ReadKeys{kBusy, {key.name}}, node_.commit(kBusy, ++revision_, {.keys = {key}})});
    ask("keyed send and its repeat", sends);
    ask("save and delete a view",
        {node_.commit(kBusy, ++revision_, view("{}")), node_.commit(kBusy, ++revision_, view(""))});
    ask("start and stop a child", {child, store::Erase{child.uid, child.id, child.spec}});
    ask("release and purge", {store::Release{by}, store::Purge{}});
    return reads;
  }

  Reads find(const store::FindViews& query, std::uint64_t expected) {
    const auto reader = node_.backend->open_reader();
    reader->read(store::ListViews{});  // it connects, and reads the schema
    return count([&] { CHECK(reader->read(query).views.size() == expected); });
  }

  void check_queries() {
    const auto check_page = [this](const std::string& name, const store::FindViews& query,
                                   std::uint64_t rows) {
      const std::uint64_t for_each_row = database_.is_sqlite() ? 40 : 2;
      check_reads(name, find(query, rows), {for_each_row * (rows + 10), 4 * (rows + 10)});
    };
    check_page("100 without a filter, late page", {"order", {}, "", id(rows_ / 2), 100}, 100);
    check_page("10 of a common value", {"order", status("paid"), "", "", 10}, 10);
    check_page("1,000 of a common value", {"order", status("paid"), "", "", 1'000}, 1'000);
    check_page("100 of a common value, late page", {"order", status("paid"), "", id(rows_ / 2), 100}, 100);
    check_page("the last 5 of a common value", {"order", status("paid"), "", id(rows_ * 2 / 3 - 5), 100}, 5);
    check_page("100 of a value that lies at the end", {"order", status("open"), "", "", 100}, 100);
    check_page("the same with a prefix", {"order", status("open"), "order/1", "", 100}, 100);
    check_page("the same with a second field", {"order", {{"shop", "7"}, status("open").at(0)}, "", "", 100},
               100);
    check_page("all 20 of a rare value", {"order", status("rare"), "", "", 100}, kRare);
    check_page("all 20 that are null", {"order", {{"status", "null"}}, "", "", 100}, kRare);
  }

  /// With much fewer rows and no statistics, PostgreSQL expects one row for a prefix, and takes either index.
  const std::uint64_t rows_ = live::from_environment("PH_STORE_ROWS", 100'000) / kRare * kRare;
  SqliteCounter counter_{};
  EitherStore database_;
  StoreUser node_{database_.open()};
  std::uint64_t revision_ = 0;
  std::string figures_{};
};

}  // namespace

TEST_CASE("large tables: a query reads its page, and a call reads its key, on sqlite") {
  LargeStore(Database::sqlite).check();
}

TEST_CASE("large tables: a query reads its page, and a call reads its key, on postgresql" *
          doctest::skip(!has_pgbouncer())) {
  LargeStore(Database::pgbouncer).check();
}

}  // namespace large_tables_test
