// Durable children on real nodes, where things go wrong: a call that nodes die of, a store that is damaged, a
// store that two clusters use.
#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "core/store/sqlite/sqlite.hpp"
#include "processhub/processhub.hpp"
#include "tests/live/support/process_cluster.hpp"
#include "tests/support/folders.hpp"

namespace mishaps_test {

using live::eventually;
using live::Json;
using live::ProcessCluster;
using namespace std::chrono_literals;

namespace {

struct Sleep {
  std::int64_t ms = 0;
  PROCESSHUB_FIELDS(ms)
};

bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

std::string use_store(ProcessCluster& cluster) {
  std::string file = cluster.directory().path() / "tills.db";
  cluster.set_flags({"--store", "sqlite:" + file}, {});
  return file;
}

void start_till(const ProcessCluster& cluster, const std::string& id) {
  REQUIRE(cluster.ask("a", {"start", id, "--type", "counter", "--durable"}).exit == live::done);
  REQUIRE(cluster.query("a", {"call", id, "add", R"({"by": 5})"}).at("total") == 5);
}

std::string doctor(const ProcessCluster& cluster, const std::string& node) {
  return live::run_program({live::program_path("zmq-monitor"), cluster.endpoint(node), "--json", "doctor"})
      .out;
}

/// As .backup and .restore of SQLite's shell.
void copy_database(const std::string& from, const std::string& to) {
  const processhub::store::Sqlite source(from), target(to);
  auto* copy = sqlite3_backup_init(target.get(), "main", source.get(), "main");
  REQUIRE(copy != nullptr);
  CHECK(eventually([&] { return sqlite3_backup_step(copy, -1) == SQLITE_DONE; }));
  REQUIRE(sqlite3_backup_finish(copy) == SQLITE_OK);
}

/// Four nodes. Callers ask `a`; the child `till` begins on `d`.
struct Four {
  Four() {
    use_store(cluster);
    cluster.start({"a", "b", "c", "d"});
    start_till(cluster, "till");
    REQUIRE(cluster.ask("a", {"migrate", "till", "d"}).exit == live::done);
  }
  /// As if the call that sleeps there had crashed it.
  void kill_two_that_handle_it() {
    for (int killed = 0; killed < 2; ++killed) {
      std::string found;
      REQUIRE(eventually([&] {
        for (const auto& name : cluster.names())
          if (has(cluster.log(name), "has been in one handler")) found = name;
        return !found.empty();
      }));
      cluster.kill(found);
    }
  }
  void check_till_is_free() const {
    CHECK(cluster.query(cluster.names().front(), {"call", "till", "get"}) == Json{{"total", 5}});
  }
  ProcessCluster cluster{};
};

}  // namespace

TEST_CASE("durable: a client's call that two nodes die of goes to no third one") {
  Four four;
  std::vector<std::string> argv;
  SUBCASE("hubctl") {
    argv = {live::program_path("hubctl"),
            "--connect",
            four.cluster.endpoint("a"),
            "--json",
            "--timeout",
            "100s",
            "call",
            "till",
            "sleep",
            R"({"ms": 100000})"};
  }
  SUBCASE("Python") {
    if (live::run_program({"/usr/bin/python3", "-c", "import zmq, msgpack"}).exit != 0) return;
    argv = {"/usr/bin/python3", "-B", "-c",
            "import sys; sys.path.insert(0, '" + folders::source() +
                "/tools/python'); import processhub\n"
                "try: processhub.Client(sys.argv[1]).call('till', 'sleep', {'ms': 100000}, 100)\n"
                "except processhub.Error as error: print(error)",
            four.cluster.endpoint("a")};
  }
  live::Process caller(live::Program{argv});
  four.kill_two_that_handle_it();
  const auto said = caller.read_rest(30s);
  CHECK_MESSAGE((has(said, "unknown") && has(said, "not retried on a third node")), said);
  four.check_till_is_free();
}

TEST_CASE("durable: a node's call that two nodes die of goes to no third one") {
  Four four;
  processhub::HubConfig config{.hub_id = four.cluster.hub_id(), .listen = "tcp://127.0.0.1:0"};
  config.seeds = {four.cluster.endpoint("a")};
  config.log_level = "off";
  auto hub = processhub::Hub::start(config, {});
  REQUIRE((hub && hub->wait_joined(30s)));
  const auto call = hub->call<void>("till", Sleep{100'000}, {.timeout = 100s});
  four.kill_two_that_handle_it();
  const auto end = call.get();
  REQUIRE_FALSE(end);
  CHECK_MESSAGE(end.error().code == processhub::ErrorCode::unknown, end.error().message);
  four.check_till_is_free();
}

TEST_CASE("durable: a changed byte is not served, and neither doctor nor export passes over damage") {
  ProcessCluster cluster;
  const auto file = use_store(cluster);
  cluster.start("a");
  for (const auto* id : {"byte", "spec", "whole"}) start_till(cluster, id);
  cluster.kill("a");
  processhub::store::Sqlite(file).run(
      // The mark of an earlier child of that id, which comes later among the news.
      "INSERT INTO children SELECT uid || '0', id, spec, 0, 0, '', 0, 0, NULL, NULL, changed + 100, 1 "
      "FROM children WHERE id = 'spec';"
      "UPDATE children SET spec = x'c1' WHERE id = 'spec';"
      "UPDATE children SET record = CAST(substr(record, 1, instr(record, CAST('total' AS BLOB)) + 4) || "
      "x'07' || "
      "substr(record, instr(record, CAST('total' AS BLOB)) + 6) AS BLOB) WHERE id = 'byte'");
  cluster.start("a");
  CHECK(cluster.query("a", {"call", "whole", "get"}) == Json{{"total", 5}});
  const auto served = cluster.ask("a", {"call", "byte", "get"});
  CHECK_MESSAGE(has(served.out, "cannot be read"), served.out);
  const auto found = doctor(cluster, "a");
  CHECK_MESSAGE((has(found, "store_damaged") && has(found, "'spec'") && has(found, "reset byte")), found);

  const auto exported = live::run_hubctl({"--connect", cluster.control("a"), "export"});
  CHECK(exported.exit != live::done);
  CHECK_MESSAGE(has(exported.err, "2 of 3 children are damaged in the store, the first is 'byte'"),
                exported.err);
  CHECK(has(exported.out, R"("damaged":{"spec":"c1"})"));
  const auto imported = cluster.ask("a", {"import", cluster.directory().write("tills.jsonl", exported.out)});
  CHECK_MESSAGE(has(imported.err, "was damaged"), imported.err);
  REQUIRE(cluster.ask("a", {"reset", "byte", "--yes"}).exit == live::done);
  CHECK(cluster.query("a", {"call", "byte", "get"}) == Json{{"total", 0}});
}

TEST_CASE("durable: two clusters on one store both say so, and lose nothing when they become one") {
  ProcessCluster one;
  const auto file = use_store(one);
  one.start("a");
  start_till(one, "till");
  ProcessCluster other(one.hub_id());
  other.start("b", {"--store", "sqlite:" + file});
  REQUIRE(eventually(
      [&] { return has(one.log("a"), "uses this store") && has(other.log("b"), "uses this store"); }));
  CHECK(has(doctor(one, "a"), "store_shared"));
  CHECK(has(doctor(other, "b"), "store_shared"));
  REQUIRE(one.ask("a", {"join", other.endpoint("b"), "--yes"}).exit == live::done);
  CHECK(one.query("a", {"call", "till", "get"}) == Json{{"total", 5}});
  CHECK(eventually([&] { return !has(doctor(one, "a"), "store_shared"); }));
}

TEST_CASE("durable: nodes that run put back what a restore has taken from under them") {
  ProcessCluster cluster;
  const auto file = use_store(cluster);
  cluster.start(std::vector<std::string>{"a", "b"});
  CHECK(eventually([&] { return has(cluster.log("a"), "the store is new"); }));
  start_till(cluster, "old"), start_till(cluster, "gone");
  copy_database(file, file + ".copy");
  start_till(cluster, "new"), start_till(cluster, "newer");
  REQUIRE(cluster.ask("a", {"call", "old", "add", R"({"by": 2})"}).exit == live::done);
  REQUIRE(cluster.ask("a", {"erase", "gone"}).exit == live::done);
  const auto copied = processhub::store::Sqlite(file + ".copy").number("SELECT max(heard) FROM nodes");
  REQUIRE(eventually(
      [&] { return processhub::store::Sqlite(file).number("SELECT min(heard) FROM nodes") > copied; }));
  copy_database(file + ".copy", file);
  CHECK(eventually([&] {
    Json states;
    for (const auto& record : cluster.query("a", {"export"}))
      states[record.at("id").get<std::string>()] = record.value("state", Json());
    return states == Json::parse(R"({"new": {"total": 5}, "newer": {"total": 5}, "old": {"total": 7}})");
  }));
  CHECK(cluster.logs("a", "been restored"));
}

TEST_CASE("durable: an imported child lives on though its parent was just stopped") {
  ProcessCluster cluster;
  use_store(cluster);
  cluster.start("a", {"--sync_interval", "200ms"});
  REQUIRE(cluster.ask("a", {"start", "shop", "--type", "counter"}).exit == live::done);
  REQUIRE(cluster.ask("a", {"start", "till", "--type", "counter", "--durable", "--parent", "shop"}).exit ==
          0);
  REQUIRE(cluster.query("a", {"call", "till", "add", R"({"by": 5})"}).at("total") == 5);
  const auto file = cluster.directory().write("export.json", cluster.query("a", {"export"}).dump());
  REQUIRE(cluster.ask("a", {"erase", "shop"}).exit == live::done);
  REQUIRE(cluster.ask("a", {"import", file}).exit == live::done);
  REQUIRE(eventually([&] { return has(cluster.log("a"), "but its durable children keep running"); }));
  CHECK(cluster.query("a", {"call", "till", "get"}) == Json{{"total", 5}});
}

TEST_CASE("durable: a failed start frees the id, also through a node without a store") {
  ProcessCluster cluster;
  cluster.start("a", {"--store", "sqlite:" + (cluster.directory().path() / "tills.db").string()});
  cluster.start("b", {});
  REQUIRE(eventually([&] { return cluster.all_see({"a", "b"}); }));
  for (const std::string origin : {"a", "b"}) {
    CAPTURE(origin);
    const auto id = "till-" + origin;
    const auto failed =
        cluster.ask(origin, {"start", id, "--type", "counter", "--durable", "--args", R"({"start": "x"})"});
    CHECK_MESSAGE(has(failed.out, "start_failed"), failed.out, failed.err);
    start_till(cluster, id);
  }
}

}  // namespace mishaps_test
