// Views on a real node beside a query that never ends, a user's index that refuses a row, and a restart of
// PostgreSQL.
#include <doctest/doctest.h>

#include <atomic>
#include <optional>
#include <string>
#include <vector>

#include "core/base/clock.hpp"
#include "core/store/queue/query_threads.hpp"
#include "core/store/queue/store_thread.hpp"
#include "tests/live/store/either_store.hpp"
#include "tests/support/tab_messages.hpp"

namespace query_faults_test {

using namespace postgresql_test;

namespace {

struct TabNode {
  explicit TabNode(Database kind) : database(kind) {
    cluster.set_flags({"--plugin", live::program_path("libtabs.so"), "--store", database.address()}, {});
    cluster.start("a");
    client.emplace(std::move(processhub::Client::connect({.nodes = {cluster.control("a")}}).value()));
    set("tab/first", "1").get().value();
  }

  processhub::Future<tabs::Bill> set(const std::string& id, const std::string& status) {
    return client->call(id, tabs::SetStatus{status}, 100s);
  }
  processhub::Future<processhub::ViewPage<>> find(const std::string& status, live::Millis timeout = 60s) {
    return client->find("tab", {.equal = {{"status", status}}, .timeout = timeout});
  }
  std::size_t count(const std::string& status) { return find(status).get().value().rows.size(); }
  bool doctor_names(const std::string& text) const {
    const auto doctor =
        live::run_program({live::program_path("zmq-monitor"), cluster.endpoint("a"), "doctor"});
    return doctor.out.find(text) != std::string::npos;
  }

  EitherStore database;
  live::ProcessCluster cluster{"probe"};
  std::optional<processhub::Client> client{};
};

/// From now on no view can be saved either.
void make_queries_endless(const EitherStore& database) {
  const std::string endless =
      database.is_sqlite()
          ? "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n"
          : "SELECT count(*) FROM pg_sleep(600)";
  database.sql("ALTER TABLE processhub_views RENAME TO kept");
  database.sql("CREATE VIEW processhub_views AS SELECT * FROM kept WHERE (" + endless + ") > 0");
}

/// A node limits the time of its queries, which would hide a stop that waits for them.
void check_close_ends_query(const EitherStore& database) {
  std::atomic<bool> has_begun{false};
  store::StoreThread thread(database.open().value(), [](const std::string&) {});
  const auto run = [&](store::Snapshot& reader) {
    reader.read(store::ListEntities{});  // it connects
    has_begun = true;
    reader.read(store::FindViews{.type = "tab", .most = 1});
    return processhub::Bytes();
  };
  thread.ask(store::Query{1, 1h, run}, [](const store::Answer&) {});
  REQUIRE(eventually([&] { return has_begun.load(); }));
  thread.close();
}

void check_slow_queries(Database kind) {
  TabNode node(kind);
  REQUIRE(node.cluster.ask("a", {"start", "till", "--type", "counter", "--durable"}).exit == 0);
  make_queries_endless(node.database);
  const auto patient = node.find("1", 600s);
  std::vector<processhub::Future<processhub::ViewPage<>>> hasty(store::QueryThreads::kThreads - 1);
  for (auto& query : hasty) query = node.find("1", 1s);
  for (const auto& query : hasty) CHECK(query.get().error().code == processhub::ErrorCode::timeout);
  // This reads no view, and needs one of the threads that those queries had.
  CHECK(node.client->find("tab", {.timeout = 60s}).get().value().rows.size() == 1);
  const auto* sleeping = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
  if (!node.database.is_sqlite()) CHECK(eventually([&] { return node.database.sql(sleeping) == "1\n"; }));

  for (auto& query : hasty) query = node.find("1", 600s);
  for (int total = 1; total <= 3; ++total)
    CHECK(node.cluster.query("a", {"call", "till", "add", R"({"by": 1})"}).at("total") == total);
  CHECK_FALSE(patient.ready());
  node.client.reset();  // a node waits up to drain_timeout for a client that has any open request
  CHECK(node.cluster.terminate("a") == 0);
  check_close_ends_query(node.database);
}

void check_refused_rows(Database kind) {
  TabNode node(kind);
  const std::string cast =
      node.database.is_sqlite() ? "json(value ->> 'status')" : "(value ->> 'status')::int";
  node.database.sql("CREATE UNIQUE INDEX of_user ON processhub_views ((" + cast + "))");
  const auto duplicate = node.set("tab/duplicate", "1");
  const auto malformed = node.set("tab/malformed", "one");
  CHECK(node.set("tab/neighbour", "2").get().ok());
  for (const auto& error : {duplicate.get().error(), malformed.get().error()}) {
    CHECK(error.code == processhub::ErrorCode::invalid);
    CHECK(error.message.starts_with("nothing was done: the database rejects its save; "));
  }
  CHECK(eventually([&] { return node.doctor_names("the database has rejected a save of 'tab/"); }));
  CHECK(node.set("tab/duplicate", "3").get().ok());
  CHECK((node.count("1") == 1 && node.count("3") == 1 && node.count("one") == 0));
}

}  // namespace

TEST_CASE("queries: a slow one ends at its timeout, and holds up no save and no stop, on sqlite") {
  check_slow_queries(Database::sqlite);
}

TEST_CASE("queries: a slow one ends at its timeout, and holds up no save and no stop, on postgresql" *
          doctest::skip(!is_here())) {
  check_slow_queries(Database::postgresql);
}

TEST_CASE("queries: a slow one ends at its timeout, and holds up no save and no stop, behind pgbouncer" *
          doctest::skip(!has_pgbouncer())) {
  check_slow_queries(Database::pgbouncer);
}

TEST_CASE("queries: a user's index that refuses a view fails only that call, on sqlite") {
  check_refused_rows(Database::sqlite);
}

TEST_CASE("queries: a user's index that refuses a view fails only that call, on postgresql" *
          doctest::skip(!is_here())) {
  check_refused_rows(Database::postgresql);
}

TEST_CASE("queries: the first one after a restart of postgresql succeeds" * doctest::skip(!is_here())) {
  TabNode node(Database::postgresql);
  CHECK(node.count("1") == 1);
  for (const bool asks_meanwhile : {false, true}) {
    node.database.server().stop();
    if (asks_meanwhile) CHECK(node.find("1").get().error().code == processhub::ErrorCode::system);
    node.database.server().start();
    CHECK(node.count("1") == 1);
  }
}

TEST_CASE("queries: none is answered by a server that has become a standby behind pgbouncer" *
          doctest::skip(!has_pgbouncer())) {
  EitherStore database(Database::pgbouncer);
  const auto backend = database.open().value();
  const auto reader = backend->open_reader();
  reader->deadline = processhub::boot_now() + 10min;
  const store::Request request = store::ListEntities{{}, {}, 1, true};
  CHECK_NOTHROW(reader->read(request));
  database.server().restart_as_standby();
  REQUIRE(eventually([&] { return database.server().sql("SELECT 1", database.address()) == "1\n"; }, 60s));
  CHECK_THROWS_WITH(reader->read(request), "the server has become a standby");
}

}  // namespace query_faults_test
