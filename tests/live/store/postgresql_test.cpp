// The store on a real PostgreSQL server, of a folder and a socket of its own: its answers, and durable
// children while it restarts, stands still, and nodes are killed.
#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <future>
#include <random>
#include <string>
#include <vector>

#include "core/store/postgresql/postgresql_store.hpp"
#include "tests/live/store/postgresql_server.hpp"
#include "tests/live/support/ledger_load.hpp"
#include "tests/live/support/process_cluster.hpp"
#include "tests/support/store_histories.hpp"
#include "tests/support/transaction_histories.hpp"

namespace postgresql_test {

using live::Json;
using live::ProcessCluster;

namespace {

/// A durable counter and another one, while the store is away for PH_STORE_AWAY_MS, or until a call has said
/// so.
template <class Leave, class Return>
void check_outage(Server& server, Leave leave, Return come_back) {
  ProcessCluster cluster("probe");
  live::use_ledgers(cluster, server.where());
  cluster.start(std::vector<std::string>{"a", "b"});
  REQUIRE(cluster.ask("a", {"start", "till", "--type", "counter", "--durable"}).exit == 0);
  REQUIRE(cluster.ask("a", {"start", "plain", "--type", "counter"}).exit == 0);
  REQUIRE(cluster.query("a", {"call", "till", "add", R"({"by": 1})"}).at("total") == 1);
  leave();
  const auto until = live::Clock::now() + live::Millis(live::from_environment("PH_STORE_AWAY_MS", 0));
  Process patient(live::Program{{live::program_path("hubctl"), "--connect", cluster.control("b"), "--json",
                                 "--timeout", "600s", "call", "till", "add", R"({"by": 2})"}});
  int added = 0;
  REQUIRE(eventually(
      [&] {
        CHECK(cluster.query("a", {"call", "plain", "add", R"({"by": 1})"}).at("total") == ++added);
        const auto hasty = cluster.ask("a", {"--timeout", "1s", "call", "till", "add", R"({"by": 0})"});
        CHECK(hasty.exit != 0);
        return hasty.err.find("the store has not answered") != std::string::npos &&
               live::Clock::now() >= until;
      },
      120s));
  CHECK(patient.running());
  come_back();
  CHECK(Json::parse(patient.read_rest(60s)).at("total") == 3);
  for (const auto& name : cluster.names()) cluster.kill(name);
  cluster.start("c");
  CHECK(cluster.query("c", {"call", "till", "get"}).at("total") == 3);
}

}  // namespace

TEST_CASE("postgresql: whatever comes in whatever order, it answers as the rules do" *
          doctest::skip(!is_here())) {
  const Server server;
  auto backend = processhub::store::open_postgresql(server.where(), "probe");
  REQUIRE_MESSAGE(backend.ok(), backend.error().message);
  processhub::store::check_histories(**backend, 200);
  server.add_database("many");
  auto many = processhub::store::open_postgresql(server.where("many"), "probe");
  REQUIRE_MESSAGE(many.ok(), many.error().message);
  processhub::store::check_histories(**many, 100, 60);
  const auto other = processhub::store::open_postgresql(server.where(), "bank");
  REQUIRE(!other.ok());
  CHECK(other.error().message.find("belong to the hub 'probe'") != std::string::npos);
}

TEST_CASE("postgresql: a conditional erasure spares a child that has saved, in each format" *
          doctest::skip(!is_here())) {
  const Server server;
  for (std::uint32_t format = 1; format <= processhub::store::kLatestFormat; ++format) {
    const auto name = "format" + std::to_string(format);
    CAPTURE(name);
    server.add_database(name);
    const auto backend = processhub::store::open_postgresql(server.where(name), "probe", format);
    REQUIRE_MESSAGE(backend.ok(), backend.error().message);
    processhub::store::check_conditional_erasure({[&](const processhub::store::Request& request) {
      return (*backend)->carry_out({request}).value().at(0);
    }});
  }
}

TEST_CASE("postgresql: it keeps entities, entries and messages as the rules do" * doctest::skip(!is_here())) {
  const Server server;
  check_transaction_histories(*processhub::store::open_postgresql(server.where(), "probe").value(), 1'000);
}

TEST_CASE("postgresql: a check makes no tables, and refuses what a start refuses" *
          doctest::skip(!is_here())) {
  namespace store = processhub::store;
  const Server server;
  server.add_database("fresh");
  CHECK(store::check_postgresql(server.where("fresh"), "bank").value().empty());
  const auto refused = [](const std::string& where, const std::string& hub) {
    const auto checked = store::check_postgresql(where, hub);
    return !checked && checked.error().code == processhub::ErrorCode::invalid &&
           !store::open_postgresql(where, hub);
  };
  server.sql("CREATE ROLE guest LOGIN");
  CHECK(refused(server.where("fresh") + "&user=guest", "shop"));
  const auto id = store::open_postgresql(server.where("fresh"), "shop").value()->id();
  CHECK(store::check_postgresql(server.where("fresh"), "shop").value() == id);
  CHECK(refused(server.where("fresh"), "bank"));
  server.sql("UPDATE processhub_about SET value = '99' WHERE name = 'format'");
  CHECK(refused(server.where(), "probe"));
}

TEST_CASE("postgresql: a node that runs writes no more when a later version has changed the format" *
          doctest::skip(!is_here())) {
  namespace store = processhub::store;
  const Server server;
  const auto backend = store::open_postgresql(server.where(), "probe");
  REQUIRE(backend.ok());
  server.sql("UPDATE processhub_about SET value = '4' WHERE name = 'format'");
  const std::vector<store::Request> look{store::Look{0, store::gen(1).node}};
  const std::vector<store::Request> claim{store::claim(1, "ada", store::gen(1))};
  for (const auto& batch : {look, claim}) {
    const auto refused = (*backend)->carry_out(batch);
    REQUIRE(!refused);
    CHECK(refused.error().message.find("a later version (format 4)") != std::string::npos);
  }
  CHECK(server.sql("SELECT count(*) FROM processhub_children") == "0\n");
}

TEST_CASE("postgresql: a save reads its own row alone, also by a plan that was made for an empty table" *
          doctest::skip(!is_here())) {
  namespace store = processhub::store;
  constexpr std::uint64_t kChildren = 2'000;
  const Server server;
  server.sql("ALTER TABLE processhub_children SET (autovacuum_enabled = false)");  // it would plan anew
  server.sql("DROP FUNCTION processhub_write");  // as an earlier version left it
  server.sql("VACUUM ANALYZE");
  auto backend = store::open_postgresql(server.where(), "probe");
  REQUIRE(backend.ok());
  const auto save = [&](std::uint64_t revision) {
    const auto answers =
        (*backend)->carry_out({store::Save{store::uid(1), store::gen(1), revision, store::bytes("r")}});
    return outcome_of(answers.value().front());
  };
  CHECK(save(1) == store::Outcome::erased);
  server.sql(
      "INSERT INTO processhub_children SELECT 'a/1#' || n, n, '', 1, 0, 'a', 1, 0, NULL, NULL, n, false "
      "FROM generate_series(1, " +
      std::to_string(kChildren) + ") n");
  CHECK(save(2) == store::Outcome::done);
  CHECK(save(1) == store::Outcome::outdated);
  backend->reset();  // its counts are told when it ends
  const auto count = [&](const std::string& what) {
    return std::stoull(
        server.sql("SELECT " + what + " FROM pg_stat_user_tables WHERE relname = 'processhub_children'"));
  };
  REQUIRE(eventually([&] { return count("n_tup_upd") == 1; }));
  CHECK(count("seq_tup_read + idx_tup_fetch") < kChildren / 100);
}

TEST_CASE("postgresql: an id that is no text holds up no batch" * doctest::skip(!is_here())) {
  namespace store = processhub::store;
  const Server server;
  const auto backend = store::open_postgresql(server.where(), "probe");
  for (const auto& id : {std::string("caf\xe9"), std::string("a\0b", 3)}) {
    const auto answers = backend.value()->carry_out(
        {store::claim(1, "a", store::gen(1)), store::Reset{id}, store::Read{id, 1}});
    REQUIRE_MESSAGE(answers.ok(), answers.error().message);
    CHECK(outcome_of(answers->at(0)) == store::Outcome::done);
    CHECK(outcome_of(answers->at(1)) == store::Outcome::unknown);
    CHECK(get<store::Read::Answer>(answers->at(2)).rows.empty());
  }
}

TEST_CASE("postgresql: saves go on by themselves after what somebody did to the database" *
          doctest::skip(!is_here())) {
  namespace store = processhub::store;
  const Server server;
  server.sql("CREATE ROLE node LOGIN; GRANT ALL ON ALL TABLES IN SCHEMA public TO node");
  const auto where = server.where() + "&user=node";
  const auto backend = store::open_postgresql(where, "probe");
  REQUIRE(backend.value()->carry_out({store::claim(1, "ada", store::gen(1))}).ok());
  std::uint64_t revision = 0;
  const auto why_no_save = [&] {
    const auto saved = backend.value()->carry_out(
        {store::Save{store::uid(1), store::gen(1), ++revision, store::bytes("r")}});
    if (saved && outcome_of(saved->at(0)) == store::Outcome::locked)
      return get<store::Locked>(saved->at(0)).why;
    return saved ? std::string() : saved.error().message;
  };
  SUBCASE("it was read-only") {
    server.sql("ALTER ROLE node SET default_transaction_read_only = on");
    server.sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'node'");
    REQUIRE(eventually([&] { return why_no_save().ends_with("session is read-only"); }));
    server.sql("ALTER ROLE node RESET default_transaction_read_only");
  }
  SUBCASE("a function is gone") {
    server.sql("DROP FUNCTION processhub_write");
    CHECK(why_no_save().find("processhub_write") != std::string::npos);
  }
  SUBCASE("rights are gone") {
    server.sql("REVOKE ALL ON FUNCTION processhub_write FROM public");
    CHECK(why_no_save().find("processhub_write") != std::string::npos);
    server.sql("REVOKE DELETE ON processhub_nodes FROM node");
    CHECK(store::check_postgresql(where, "probe").error().message.ends_with("DELETE on processhub_nodes"));
    CHECK(!store::open_postgresql(where, "probe"));
  }
  SUBCASE("a row was locked") {
    const auto holder = server.begin_sql("SELECT FROM processhub_children FOR UPDATE; SELECT pg_sleep(600)");
    const std::string sleepers = " FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
    std::string pid;
    REQUIRE(eventually([&] { return !(pid = server.sql("SELECT pid" + sleepers)).empty(); }));
    CHECK(why_no_save().ends_with("locked by pid " + pid.substr(0, pid.size() - 1) + " (psql)"));
    server.sql("SELECT pg_terminate_backend(pid, 60000)" + sleepers);
  }
  CHECK(why_no_save() == "");
}

TEST_CASE("postgresql: no call fails and none is handled twice while nodes are killed" *
          doctest::skip(!is_here())) {
  const Server server;
  ProcessCluster cluster("probe");
  live::use_ledgers(cluster, server.where());
  live::kill_nodes_under_load(cluster);
}

TEST_CASE("postgresql: calls wait while it restarts, and none fails" * doctest::skip(!is_here())) {
  Server server;
  ProcessCluster cluster("probe");
  live::use_ledgers(cluster, server.where());
  cluster.start(std::vector<std::string>{"a", "b", "c"});
  live::LedgerLoad load(cluster);
  load.await_answers();
  server.stop();
  REQUIRE(eventually(
      [&] { return cluster.log("a").find("their store does not answer") != std::string::npos; }, 60s));
  server.start();
  load.await_answers();
  CHECK(load.audit() == 0);
}

TEST_CASE("postgresql: while it stands still calls wait and say why, and other children go on" *
          doctest::skip(!is_here())) {
  Server server;
  check_outage(
      server, [&] { server.pause(); }, [&] { server.resume(); });
}

TEST_CASE("postgresql: a failover to an empty database is an outage, and loses nothing" *
          doctest::skip(!is_here())) {
  Server server;
  check_outage(
      server, [&] { server.stop(), server.put_data_aside(), server.start(); },
      [&] { server.stop(), server.put_data_back(), server.start(); });
}

TEST_CASE("postgresql: after a failover to a standby that lags, children that run save again" *
          doctest::skip(!is_here())) {
  Server server;
  ProcessCluster cluster("probe");
  live::use_ledgers(cluster, server.where());
  cluster.start("a");
  const auto start = [&](const char* id) {
    REQUIRE(cluster.ask("a", {"start", id, "--type", "counter", "--durable"}).exit == 0);
  };
  start("old"), start("gone");
  server.stop(), server.copy_data_aside(), server.start();
  start("new");
  REQUIRE(cluster.ask("a", {"erase", "gone"}).exit == 0);
  for (const auto* id : {"old", "new"})
    REQUIRE(cluster.ask("a", {"call", id, "add", R"({"by": 7})"}).exit == 0);
  server.stop(), server.put_data_back(), server.start();
  CHECK(eventually([&] {
    Json states;
    for (const auto& record : cluster.query("a", {"export"}))
      states[record.at("id").get<std::string>()] = record.value("state", Json());
    return states == Json::parse(R"({"new": {"total": 7}, "old": {"total": 7}})");
  }));
}

TEST_CASE("postgresql: a look says when the tables have gone back" * doctest::skip(!is_here())) {
  namespace store = processhub::store;
  const Server server;
  const auto backend = store::open_postgresql(server.where(), "probe");
  const auto look = [&] {
    return store::ask(*backend.value(), store::Look{0, processhub::NodeId::of("a", 1)}).server;
  };
  const auto before = look();
  CHECK(look() == before);
  server.sql("UPDATE processhub_nodes SET heard = heard - 1");
  const auto after = look();
  CHECK(after != before);
  CHECK(look() == after);
}

TEST_CASE("postgresql: the doctor names a member that writes to a copy" * doctest::skip(!is_here())) {
  const Server server;
  server.add_database("shop");
  REQUIRE(processhub::store::open_postgresql(server.where("shop"), "probe").ok());
  server.sql("CREATE DATABASE copy TEMPLATE shop");
  ProcessCluster cluster("probe");
  cluster.start("a", {"--store", server.where("shop"), "--store_wait", "1s"});
  cluster.start("b", {"--store", server.where("copy"), "--store_wait", "1s"});
  for (const auto* name : {"a", "b"})
    CHECK(
        eventually([&] { return cluster.log(name).find("but to a copy of it") != std::string::npos; }, 60s));
  const auto doctor =
      live::run_program({live::program_path("zmq-monitor"), cluster.endpoint("a"), "--json", "doctor"});
  CHECK(doctor.out.find("store_copied") != std::string::npos);
}

TEST_CASE("postgresql: the doctor names settings that lose commits" * doctest::skip(!is_here())) {
  const Server server;
  ProcessCluster cluster("probe");
  live::use_ledgers(cluster, server.where());
  cluster.start("a");
  const auto says = [&](const char* text) {
    return live::run_program({live::program_path("zmq-monitor"), cluster.control("a"), "doctor"})
               .out.find(text) != std::string::npos;
  };
  server.set("fsync", "off");
  CHECK(eventually([&] { return says("synchronous_commit is off"); }));
  server.set("fsync", "on");
  const auto standby = server.add_standby();
  CHECK(eventually([&] { return says("commits do not wait for"); }));
  server.set("synchronous_standby_names", "*");
  CHECK(eventually([&] { return !says("the store can lose"); }));
}

TEST_CASE("postgresql: a commit whose wait for the standby is cancelled counts as unknown" *
          doctest::skip(!is_here())) {
  namespace store = processhub::store;
  const Server server;
  auto backend = store::open_postgresql(server.where(), "probe");
  REQUIRE(backend.ok());
  REQUIRE((*backend)->carry_out({store::claim(1, "ada", store::gen(1))}).ok());
  server.set("synchronous_standby_names", "nobody");
  auto saving = std::async(std::launch::async, [&] {
    for (std::uint64_t revision = 1;; ++revision)  // until the setting counts
      if (const auto saved =
              (*backend)->carry_out({store::Save{store::uid(1), store::gen(1), revision, store::bytes("r")}});
          !saved)
        return saved.error().message;
  });
  CHECK(eventually([&] {
    return server.sql(
               "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND "
               "application_name = 'processhub'") == "t\n";
  }));
  saving.wait_for(20s);
  (*backend)->interrupt();
  CHECK(saving.get().find("synchronous replication") != std::string::npos);
}

TEST_CASE("postgresql: nodes that come first at the same time have one store" * doctest::skip(!is_here())) {
  const Server server;
  server.add_database("fresh");
  std::vector<std::future<std::string>> ids(8);
  for (auto& id : ids)
    id = std::async(std::launch::async, [&] {
      return processhub::store::open_postgresql(server.where("fresh"), "probe").value()->id();
    });
  const auto first = ids.back().get();
  ids.pop_back();
  for (auto& id : ids) CHECK(id.get() == first);
}

TEST_CASE("postgresql: claims and saves do not read the whole table, though that was small at first" *
          doctest::skip(!is_here())) {
  namespace store = processhub::store;
  const Server server;
  std::uint64_t claims = 0;
  {
    const auto backend = store::open_postgresql(server.where(), "probe");
    for (const auto size : {10U, 1'000U, 1'000U, 1'000U, 1'000U}) {
      std::vector<store::Request> batch(size);
      for (auto& one : batch) ++claims, one = store::claim(claims, std::to_string(claims), store::gen(1));
      REQUIRE(backend.value()->carry_out(batch).ok());
      for (std::uint64_t revision = 1; revision <= 100; ++revision) {
        const store::Save save{store::uid(claims), store::gen(1), revision, store::bytes("r")};
        REQUIRE(backend.value()->carry_out({save}).ok());
      }
    }
  }
  const auto counted = [&](const std::string& what) {
    const auto sql = "SELECT " + what + " FROM pg_stat_user_tables WHERE relname = 'processhub_children'";
    return std::stoull(server.sql(sql));
  };
  REQUIRE(eventually([&] { return counted("n_tup_ins") == claims && counted("n_tup_upd") == 500; }));
  CHECK(counted("seq_tup_read + idx_tup_fetch") < 100 * claims);
}

TEST_CASE("postgresql: batches that meet on the same rows, in any order, do not deadlock" *
          doctest::skip(!is_here())) {
  namespace store = processhub::store;
  const Server server;
  // A slow commit also exceeds the lock timeout of 100 ms, and the store's queue then retries the batch. So
  // that timeout proves nothing, and the server must detect a deadlock before it.
  server.set("deadlock_timeout", "1ms");
  std::vector<store::Request> claims;
  std::vector<store::Request> saves;
  for (std::uint64_t n = 1; n <= 100; ++n) {
    claims.emplace_back(store::claim(n, std::to_string(1'000 - n), store::gen(1)));
    saves.emplace_back(store::Save{store::uid(n), store::gen(1), 1, store::bytes("r")});
  }
  REQUIRE(store::open_postgresql(server.where(), "probe").value()->carry_out(claims).ok());
  const auto first_error = [&](std::vector<store::Request> batch, unsigned seed) {
    const auto backend = store::open_postgresql(server.where(), "probe");
    std::mt19937 random(seed);
    for (int finished = 0; finished < 50;) {
      std::shuffle(batch.begin(), batch.end(), random);
      const auto done = backend.value()->carry_out(batch);
      if (!done && done.error().message != "it waits for a lock") return done.error().message;
      if (done) ++finished;
    }
    return std::string();
  };
  std::array<std::future<std::string>, 4> nodes;
  for (unsigned n = 0; n < nodes.size(); ++n)
    nodes.at(n) = std::async(std::launch::async, first_error, n == 0 ? claims : saves, n);
  for (auto& node : nodes) CHECK(node.get() == "");
}

}  // namespace postgresql_test
