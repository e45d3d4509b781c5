// What a node makes of a PostgreSQL server that crashes, hangs, only reads, or has the rules of an earlier
// version.
#include <doctest/doctest.h>

#include <csignal>
#include <filesystem>
#include <future>
#include <string>
#include <vector>

#include "core/store/postgresql/postgresql_store.hpp"
#include "tests/live/store/postgresql_server.hpp"
#include "tests/live/support/ledger_load.hpp"
#include "tests/live/support/process_cluster.hpp"
#include "tests/support/store_histories.hpp"
#include "transport/assembly/open_store.hpp"

namespace postgresql_faults_test {

using namespace postgresql_test;

namespace {

const std::vector<processhub::store::Request> kLook{
    processhub::store::Look{0, processhub::store::gen(1).node}};

std::string doctor(const live::ProcessCluster& cluster) {
  return live::run_program({live::program_path("zmq-monitor"), cluster.endpoint("a"), "doctor"}).out;
}

}  // namespace

TEST_CASE("postgresql: a server that has recovered from the crash of one process counts as another" *
          doctest::skip(!is_here())) {
  const Server server;
  const auto backend = processhub::store::open_postgresql(server.where(), "probe");
  const auto before = store::answer_to<store::Look>(backend.value()->carry_out(kLook).value().at(0)).server;
  const auto pid = server.sql(
      "SELECT max(pid) FROM pg_stat_activity WHERE query LIKE '%processhub_children%' "
      "AND application_name = 'processhub'");
  REQUIRE(::kill(std::stoi(pid), SIGKILL) == 0);
  REQUIRE_FALSE(backend.value()->carry_out(kLook));
  REQUIRE(eventually([&] { return backend.value()->carry_out(kLook).ok(); }, 60s));
  CHECK(store::answer_to<store::Look>(backend.value()->carry_out(kLook).value().at(0)).server != before);
}

TEST_CASE("postgresql: a statement that is complete is not confirmed if its commit fails" *
          doctest::skip(!is_here())) {
  namespace store = processhub::store;
  const Server server;
  const auto backend = store::open_postgresql(server.where(), "probe");
  for (const std::string failure :
       {"$$ BEGIN RAISE 'no'; END $$",
        "$$ BEGIN PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(9); END $$"}) {
    server.sql("CREATE OR REPLACE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS " + failure);
    server.sql(
        "CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON processhub_children INITIALLY DEFERRED FOR EACH "
        "ROW "
        "EXECUTE FUNCTION fail()");
    CHECK_FALSE(backend.value()->carry_out({store::claim(1, "ada", store::gen(1))}));
    CHECK(server.sql("SELECT count(*) FROM processhub_children") == "0\n");
    server.sql("DROP TRIGGER at_commit ON processhub_children");
  }
}

TEST_CASE("postgresql: a node leaves a server that hangs for the next one of its address" *
          doctest::skip(!is_here())) {
  Server first;
  const Server second;
  const auto host_of_second = second.where().substr(second.where().find("host=") + 5);
  const auto backend = processhub::store::open_postgresql(
      first.where() + "," + host_of_second + "&connect_timeout=2", "probe");
  second.sql("UPDATE processhub_about SET value = '" + backend.value()->id() + "' WHERE name = 'store'");
  first.pause();
  const auto left = backend.value()->carry_out(kLook);
  REQUIRE_FALSE(left);
  CHECK(left.error().message.starts_with("the server hangs"));
  CHECK(backend.value()->carry_out(kLook).ok());
  CHECK(second.sql("SELECT count(*) FROM processhub_nodes") == "1\n");
}

TEST_CASE("postgresql: a node also leaves it in the middle of a save that no socket buffer holds" *
          doctest::skip(!is_here())) {
  namespace store = processhub::store;
  Server first;
  const Server second;
  const auto host_of_second = second.where().substr(second.where().find("host=") + 5);
  const auto backend =
      store::open_postgresql(first.where() + "," + host_of_second + "&connect_timeout=2", "probe");
  first.pause();
  const std::size_t large = 20'000'000;
  const auto left = backend.value()->carry_out(
      {store::Save{store::uid(1), store::gen(1), 1, store::bytes(std::string(large, 'r'))}});
  CHECK(left.error().message.starts_with("the server hangs"));
}

TEST_CASE("postgresql: a poll warns of a database that is not UTF-8" * doctest::skip(!is_here())) {
  namespace store = processhub::store;
  const Server server;
  server.sql("CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0");
  const auto warns = [](const std::string& where) {
    const auto look = store::answer_to<store::Look>(
        store::open_postgresql(where, "probe").value()->carry_out(kLook).value().at(0));
    return std::ranges::count(look.findings, "store_encoding", &store::Finding::code) == 1;
  };
  CHECK(warns(server.where() + "&dbname=latin"));
  CHECK_FALSE(warns(server.where()));
}

TEST_CASE("postgresql: neither a check nor a start takes a server that only reads" *
          doctest::skip(!is_here())) {
  const Server server;
  server.set("default_transaction_read_only", "on");
  CHECK(processhub::store::check_postgresql(server.where(), "probe").error().message.ends_with("read-only"));
  CHECK_FALSE(processhub::store::open_postgresql(server.where(), "probe"));
}

TEST_CASE("postgresql: a node replaces the rules of an earlier version, and not those of a later one" *
          doctest::skip(!is_here())) {
  const Server server;
  const auto rules_after_start = [&](const std::string& comment, const std::string& where) {
    server.sql("COMMENT ON FUNCTION processhub_judge IS " + comment);
    REQUIRE(processhub::store::open_postgresql(where, "probe").ok());
    return server.sql("SELECT obj_description('processhub_judge'::regproc, 'pg_proc')");
  };
  CHECK(rules_after_start("NULL", server.where()) == "rules 4\n");
  CHECK(rules_after_start("'rules 10'", server.where()) == "rules 10\n");
  server.sql("CREATE ROLE node LOGIN; GRANT ALL ON ALL TABLES IN SCHEMA public TO node");
  CHECK(rules_after_start("NULL", server.where() + "&user=node") == "\n");  // it may not, and starts
}

TEST_CASE("postgresql: an address that cannot be read is refused without its password") {
  for (const std::string where :
       {"postgresql://ph:s3cret%pw@localhost/shop", "postgresql://ph:s3cret@[::1/shop",
        "postgresql://ph:my@s3cret@localhost/shop", "postgresql://ph:s3cret/pw@localhost/shop",
        "postgresql://ph@localhost/shop?password=s3cret%", "postgresql+psycopg://ph:s3cret@localhost/shop",
        "jdbc:postgresql://localhost/shop?password=s3cret", "host=localhost password=s3cret"}) {
    CAPTURE(where);
    const auto checked = processhub::store::check_store(where, "probe");
    REQUIRE_FALSE(checked);
    CHECK(checked.error().code == processhub::ErrorCode::invalid);
    CHECK_MESSAGE(checked.error().message.find("s3cret") == std::string::npos, checked.error().message);
  }
}

TEST_CASE("postgresql: a locked row holds up its own child alone, and the doctor names it" *
          doctest::skip(!is_here())) {
  const Server server;
  live::ProcessCluster cluster("probe");
  live::use_ledgers(cluster, server.where());
  cluster.start("a");
  for (const auto* id : {"locked", "free"})
    REQUIRE(cluster.ask("a", {"start", id, "--type", "counter", "--durable"}).exit == 0);
  const auto holder = server.begin_sql(
      "SELECT FROM processhub_children WHERE id = 'locked' FOR UPDATE; SELECT pg_sleep(600)");
  const std::string sleepers = " FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
  REQUIRE(eventually([&] { return !server.sql("SELECT pid" + sleepers).empty(); }));
  CHECK(cluster.ask("a", {"--timeout", "1s", "call", "locked", "add", R"({"by": 1})"}).exit != 0);
  CHECK(cluster.query("a", {"call", "free", "add", R"({"by": 1})"}).at("total") == 1);
  CHECK(eventually(
      [&] { return doctor(cluster).find("refuses a request for child 'locked'") != std::string::npos; }));
  server.sql("SELECT pg_terminate_backend(pid, 60000)" + sleepers);
  CHECK(cluster.query("a", {"--timeout", "30s", "call", "locked", "get"}).at("total") == 1);
}

TEST_CASE("postgresql: tables of release 0.1 can be written after they were published" *
          doctest::skip(!is_here())) {
  namespace store = processhub::store;
  const Server server;
  server.sql("ALTER TABLE processhub_changes REPLICA IDENTITY DEFAULT");
  server.sql("CREATE PUBLICATION everything FOR ALL TABLES");
  const auto backend = store::open_postgresql(server.where(), "probe");
  CHECK(backend.value()->carry_out({store::claim(1, "ada", store::gen(1))}).ok());
}

TEST_CASE("postgresql: nodes start together on an empty database behind pgbouncer in statement mode" *
          doctest::skip(!is_here() || !std::filesystem::exists(kPgbouncer))) {
  namespace store = processhub::store;
  const Server server;
  const auto pooler = server.add_pooler();
  REQUIRE(eventually([&] { return store::open_postgresql(server.where() + kPooled, "probe").ok(); }));
  server.add_database("fresh");
  std::vector<std::future<std::string>> ids(8);
  for (auto& id : ids)
    id = std::async(std::launch::async, [&] {
      return store::open_postgresql(server.where("fresh") + kPooled, "probe").value()->id();
    });
  for (auto& id : ids)
    CHECK(id.get() == store::open_postgresql(server.where("fresh"), "probe").value()->id());
}

TEST_CASE("postgresql: a logical replication reader is no standby that commits should wait for" *
          doctest::skip(!is_here())) {
  Server server;
  server.sql("ALTER SYSTEM SET wal_level = logical");
  server.stop();
  server.start();
  const auto reader = server.add_logical_reader();
  REQUIRE(eventually([&] { return server.sql("SELECT state FROM pg_stat_replication") == "streaming\n"; }));
  const auto backend = processhub::store::open_postgresql(server.where(), "probe");
  CHECK(store::answer_to<store::Look>(backend.value()->carry_out(kLook).value().at(0)).risk == nullptr);
}

TEST_CASE("postgresql: doctor reports slow writes, though the polls between them are fast" *
          doctest::skip(!is_here())) {
  const Server server;
  live::ProcessCluster cluster("probe");
  live::use_ledgers(cluster, server.where());
  cluster.start("a");
  REQUIRE(cluster.ask("a", {"start", "till", "--type", "counter", "--durable"}).exit == 0);
  server.sql(
      "CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS "
      "$$BEGIN PERFORM pg_sleep(1.1); RETURN NULL; END$$; "
      "CREATE TRIGGER slow AFTER UPDATE ON processhub_children FOR EACH ROW EXECUTE FUNCTION slow()");
  const auto add = [&] { REQUIRE(cluster.ask("a", {"call", "till", "add", R"({"by": 1})"}).exit == 0); };
  add();
  for (int write = 0; write < 3; ++write) {
    add();
    CHECK(doctor(cluster).find("store_slow") != std::string::npos);
  }
}

}  // namespace postgresql_faults_test
