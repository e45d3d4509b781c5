// Durable children on real nodes with a store on disk: kill -9, again and again, and all nodes at once.
//   PH_DURABLE_ROUNDS=60 build/release/live_tests -tc="durable: no call fails*"
#include <doctest/doctest.h>

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "tests/live/support/ledger_load.hpp"
#include "tests/live/support/process_cluster.hpp"

namespace durable_test {

using live::eventually;
using live::from_environment;
using live::Json;
using live::ProcessCluster;
using namespace std::chrono_literals;

namespace {

void use_store(ProcessCluster& cluster) {
  live::use_ledgers(cluster, "sqlite:" + (cluster.directory().path() / "books.db").string());
}

/// A node comes back at its address, so clients find a cluster of which no node was left. Each has a host of
/// its own on the loopback interface: nobody takes its port meanwhile.
class SamePlaces final : public live::Places {
 public:
  live::Place place(const std::string& node) override {
    const auto host = "127." + std::to_string(1 + known_.size()) + "." +
                      std::to_string(getpid() / 256 % 256) + "." + std::to_string(getpid() % 256);
    return {{"--listen", known_.try_emplace(node, "tcp://" + host + ":0").first->second}};
  }
  void launched(const std::string& /*node*/, pid_t /*pid*/) override {}
  void keep(const ProcessCluster& cluster) {
    for (const auto& name : cluster.names()) known_[name] = cluster.endpoint(name);
  }

 private:
  std::map<std::string, std::string> known_{};
};

Json book(const ProcessCluster& cluster, const std::string& at, const std::string& id, int number) {
  return cluster.query(
      at, {"call", id, "entry", "{\"from\": \"me\", \"number\": " + std::to_string(number) + "}"});
}

/// What a file says of the child `till`, which counts from `start`.
std::string file_of_till(const ProcessCluster& cluster, int start) {
  return cluster.directory().write(
      "a.ini",
      "[child.till]\ntype = counter\ndurable = true\nargs = {\"start\": " + std::to_string(start) + "}\n");
}
int total_of_till(const ProcessCluster& cluster) {
  return cluster.query("a", {"call", "till", "get"}).value("total", -1);
}
int start_of_till(const ProcessCluster& cluster) {
  return cluster.query("a", {"lookup", "till"})["spec"]["args"]["start"];
}

}  // namespace

TEST_CASE("durable: no call fails and none is handled twice while nodes are killed") {
  ProcessCluster cluster;
  use_store(cluster);
  live::kill_nodes_under_load(cluster);
}

TEST_CASE(
    "durable: after all nodes were killed at once under load every answered entry is there, and no stopped "
    "child") {
  SamePlaces places;
  ProcessCluster cluster;
  cluster.set_places(places);
  use_store(cluster);
  std::vector<std::string> names{"a", "b", "c"};
  cluster.start(names);
  places.keep(cluster);
  live::LedgerLoad load(cluster);
  for (std::size_t round = 0; round < from_environment("PH_DURABLE_ROUNDS", 3); ++round) {
    REQUIRE(cluster.ask("a", {"start", "bob", "--type", "ledger", "--durable"}).exit == 0);
    load.await_answers();
    REQUIRE(cluster.ask("a", {"erase", "bob"}).exit == 0);
    for (const auto& name : names) cluster.process(name).send_signal(SIGKILL);
    for (const auto& name : names) cluster.kill(name);
    std::rotate(names.begin(), names.begin() + 1, names.end());  // another one is the first
    cluster.start(names);
    REQUIRE(eventually([&] { return cluster.each_runs_once(load.ledgers()); }));
    CHECK(cluster.ask("a", {"lookup", "bob"}).exit == live::said_no);
  }
  load.await_answers();
  load.audit();  // calls may fail while there is no node
}

TEST_CASE("durable: a passive instance reads what was saved, and goes on when the active one is killed") {
  ProcessCluster cluster;
  use_store(cluster);
  const auto file = cluster.directory().write(
      "pair.ini", "redundancy = replication\n[redundancy]\nmodel = active_passive\n");
  for (const auto* name : {"a", "b"}) cluster.start(name, {"--config", file});
  REQUIRE(eventually([&] { return cluster.all_see({"a", "b"}); }));
  REQUIRE(cluster.ask("a", {"ensure", "ada", "--type", "ledger", "--durable"}).exit == 0);
  REQUIRE(cluster.ask("a", {"migrate", "ada", "a"}).exit == 0);
  const auto b_has = [&](int last) {
    const auto books = cluster.query("b", {"call", "ada", "audit", R"({"from": "me"})", "--node", "b"});
    return books.is_object() &&
           books.at("account").at("runs") == Json::array({{{"first", 1}, {"last", last}}});
  };
  for (const int number : {1, 2}) {
    REQUIRE(book(cluster, "a", "ada", number).at("number") == number);
    CHECK(eventually([&] { return b_has(number); }));
  }
  const auto change =
      cluster.ask("b", {"call", "ada", "entry", R"({"from": "me", "number": 9})", "--node", "b"});
  CHECK(change.json().at("code") == "refused");
  live::LedgerLoad load(cluster);
  load.await_answers();
  cluster.kill("a");
  REQUIRE(book(cluster, "b", "ada", 3).at("number") == 3);
  CHECK(b_has(3));
  cluster.start("a", {"--config", file});
  load.await_answers();
  CHECK(load.audit() == 0);
}

TEST_CASE("durable: a child of a file goes on from its state, with the args that the file has now") {
  ProcessCluster cluster;
  use_store(cluster);
  cluster.start("a", {"--config", file_of_till(cluster, 5)});
  REQUIRE(eventually([&] { return total_of_till(cluster) == 5; }));
  REQUIRE(cluster.ask("a", {"call", "till", "add", R"({"by": 2})"}).exit == 0);
  CHECK(cluster.query("a", {"lookup", "till"})["stored"]["revision"] > 0);
  cluster.kill("a");
  cluster.start("a", {"--config", file_of_till(cluster, 50)});
  REQUIRE(eventually([&] { return total_of_till(cluster) == 7; }));
  CHECK(start_of_till(cluster) == 50);
}

TEST_CASE("durable: a file that gives it another type, or makes it plain, is followed only after an erase") {
  for (const std::string section : {"type = ledger\ndurable = true\n", "type = counter\n"}) {
    CAPTURE(section);
    const bool stays_durable = section.find("durable") != std::string::npos;
    ProcessCluster cluster;
    use_store(cluster);
    cluster.start("a", {"--config", file_of_till(cluster, 5)});
    REQUIRE(eventually([&] { return total_of_till(cluster) == 5; }));
    cluster.kill("a");
    cluster.start("a", {"--config", cluster.directory().write("edited.ini", "[child.till]\n" + section)});
    REQUIRE(eventually(
        [&] { return cluster.log("a").find("would discard the stored state") != std::string::npos; }));
    const auto applied = cluster.ask("a", {"apply", "--yes"});
    CHECK_MESSAGE((applied.exit == 1 && applied.err.contains("hubctl erase")), applied.err);
    CHECK(total_of_till(cluster) == 5);
    REQUIRE(cluster.ask("a", {"erase", "till"}).exit == 0);
    REQUIRE(cluster.ask("a", {"apply", "--yes"}).exit == 0);
    CHECK(eventually([&] {
      const auto till = cluster.query("a", {"lookup", "till"});
      return till.is_object() && till.value("type", "") == (stays_durable ? "ledger" : "counter") &&
             till.value("durable", false) == stays_durable;
    }));
  }
}

TEST_CASE("durable: its file is edited during a rolling restart, and it gets the new args with apply") {
  ProcessCluster cluster;
  use_store(cluster);
  const auto old = file_of_till(cluster, 5);
  for (const auto* name : {"a", "b"}) cluster.start(name, {"--config", old});
  REQUIRE(eventually([&] { return total_of_till(cluster) == 5; }));
  REQUIRE(cluster.ask("a", {"call", "till", "add", R"({"by": 2})"}).exit == 0);
  const auto edited = file_of_till(cluster, 50);
  for (const auto* name : {"a", "b"}) {
    REQUIRE(cluster.terminate(name) == 0);
    cluster.start(name, {"--config", edited});
    REQUIRE(eventually([&] { return cluster.each_runs_once(1) && cluster.digests_agree(); }));
  }
  CHECK(total_of_till(cluster) == 7);
  CHECK(start_of_till(cluster) == 5);
  const auto applied = cluster.ask("a", {"apply", "--yes"});
  REQUIRE_MESSAGE(applied.exit == 0, applied.err);
  CHECK(eventually(
      [&] { return cluster.log("a").find("): apply-files: 1 child (till)") != std::string::npos; }));
  REQUIRE(eventually([&] { return cluster.each_runs_once(1) && start_of_till(cluster) == 50; }));
  CHECK(total_of_till(cluster) == 7);
}

TEST_CASE("durable: records move between clusters, and one that is reset begins anew") {
  ProcessCluster shop;
  use_store(shop);
  shop.start("a");
  REQUIRE(shop.ask("a", {"ensure", "ada", "--type", "ledger", "--durable"}).exit == 0);
  REQUIRE(book(shop, "a", "ada", 1).at("number") == 1);
  const auto records = live::run_hubctl({"--connect", shop.control("a"), "export"});
  REQUIRE_MESSAGE(records.exit == 0, records.err);
  const auto file = shop.directory().write("shop.jsonl", records.out);
  CHECK(shop.ask("a", {"import", file}).exit != 0);  // it lives here

  ProcessCluster copy;
  use_store(copy);
  copy.start("x");
  const auto imported = copy.ask("x", {"import", file});
  REQUIRE_MESSAGE(imported.exit == 0, imported.err);
  const auto runs = [&] {
    const auto books = copy.query("x", {"call", "ada", "audit", R"({"from": "me"})"});
    return books.is_object() ? books.at("account").at("runs") : Json();
  };
  CHECK(runs() == Json::parse(R"([{"first": 1, "last": 1}])"));
  REQUIRE(copy.ask("x", {"reset", "ada", "--yes"}).exit == 0);
  CHECK(runs() == Json::array());  // the old worker has ended
}

TEST_CASE("durable: an import says how many it has taken, and every node knows those") {
  ProcessCluster cluster;
  use_store(cluster);
  cluster.start("a");
  REQUIRE(cluster.ask("a", {"ensure", "bea", "--type", "ledger", "--durable"}).exit == 0);
  cluster.start("b");
  REQUIRE(cluster.ask("a", {"wait", "--stable"}).exit == 0);
  std::ostringstream lines;
  for (const auto* id : {"ada", "cyd", "bea"})
    lines << Json{{"id", id}, {"spec", {{"id", id}, {"type", "ledger"}}}} << '\n';
  const auto imported = live::run_hubctl(
      {"--connect", cluster.control("a"), "import", cluster.directory().write("some.jsonl", lines.str())});
  CHECK(imported.exit == 1);
  CHECK(imported.out == "bea: 'bea' already exists\n2 imported\n");
  for (const auto* node : {"a", "b"}) CHECK(cluster.ask(node, {"lookup", "cyd"}).exit == 0);
}

TEST_CASE("durable: a child with metadata that is not UTF-8 is exported and imported whole") {
  ProcessCluster shop;
  use_store(shop);
  shop.start("a");
  for (const auto* id : {"ada", "bea"})
    REQUIRE(shop.ask("a", {"ensure", id, "--type", "counter", "--durable"}).exit == 0);
  REQUIRE(shop.ask("a", {"metadata", "ada", "place=caf\xe9"}).exit == 0);
  const auto exported = [](const ProcessCluster& cluster, const std::string& node) {
    const auto records = live::run_hubctl({"--connect", cluster.control(node), "export"});
    REQUIRE_MESSAGE(records.exit == 0, records.err);
    return records.out;
  };
  const auto records = exported(shop, "a");
  CHECK(records.find(R"("id":"bea")") != std::string::npos);

  ProcessCluster copy;
  use_store(copy);
  copy.start("x");
  const auto imported = copy.ask("x", {"import", shop.directory().write("shop.jsonl", records)});
  REQUIRE_MESSAGE(imported.exit == 0, imported.err);
  CHECK(exported(copy, "x").find("636166e9") != std::string::npos);  // its bytes, in hex
}

TEST_CASE("durable: a state and a reminder that are null are imported as that") {
  ProcessCluster cluster;
  use_store(cluster);
  cluster.start("a");
  const auto line = R"({"id": "ada", "spec": {"id": "ada", "type": "of_a_later_program"}, "state": null, )"
                    R"("reminders": [{"name": "r", "due_us": 1, "message": "m", "body": null}]})";
  const auto imported = cluster.ask("a", {"import", cluster.directory().write("null.jsonl", line)});
  REQUIRE_MESSAGE(imported.exit == 0, imported.err);
  const auto record = cluster.query("a", {"export"}).at(0);
  CHECK(record.value("state", Json(0)).is_null());
  CHECK(record.at("reminders").at(0).value("body", Json(0)).is_null());
}

TEST_CASE("durable: more records than fit into a message are imported and exported") {
  constexpr std::size_t kRecords = 20;
  ProcessCluster cluster;
  use_store(cluster);
  cluster.start("a", {"--max_message_size", "1048576"});
  const Json state{{"life", std::string(100'000, 'x')}, {"accounts", Json::array()}};
  std::ostringstream lines;
  for (std::size_t i = 0; i < kRecords; ++i) {
    const auto id = std::to_string(i);
    lines << Json{{"id", id}, {"spec", {{"id", id}, {"type", "ledger"}}}, {"state", state}} << '\n';
  }
  const auto imported = cluster.ask("a", {"import", cluster.directory().write("large.jsonl", lines.str())});
  REQUIRE_MESSAGE(imported.exit == 0, imported.err);
  const auto records = cluster.query("a", {"export"});
  REQUIRE(records.size() == kRecords);
  for (const auto& record : records) CHECK((record.at("state") == state));
}

}  // namespace durable_test
