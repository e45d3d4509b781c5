// A child that has crashed a real node: what keeps it in quarantine, what releases it, and where it is shown.
#include <doctest/doctest.h>

#include <string>

#include "tests/live/crashes/crash_lab.hpp"
#include "tests/live/store/postgresql_server.hpp"
#include "tests/live/support/scrape.hpp"

namespace quarantine_test {

using live::CrashLab;
using live::eventually;
using live::has;
using live::Json;
using live::Names;

namespace {

/// Its total is 1 when it crashes.
void crash_child(CrashLab& lab, const Names& flags = {}) {
  REQUIRE(lab.ask(CrashLab::starting("x", "null", "handler", flags)).exit == live::done);
  REQUIRE(lab.ask({"call", "x", "count"}).json().at("total") == 1);
  lab.send({"call", "x", "go"});
  lab.check_contained("x", "SIGSEGV");
}

void check_ensure_refused(const CrashLab& lab, const Names& flags = {}) {
  const auto refused = lab.ask(CrashLab::starting("x", "null", "handler", flags));
  CHECK(refused.exit == live::said_no);
  CHECK_MESSAGE(has(refused.out + refused.err, "quarantined"), refused.out, refused.err);
}

void check_durable_child(const Names& store) {
  CrashLab lab("probe");  // the hub for which the tests' PostgreSQL server is set up
  lab.start(store);
  crash_child(lab, {"--durable"});
  lab.restart_all();
  REQUIRE(eventually([&] { return has(lab.failure("c", "x"), "quarantined"); }));
  check_ensure_refused(lab, {"--durable"});

  REQUIRE(lab.ask({"restart", "x", "--yes"}).exit == live::done);
  CHECK(lab.ask({"call", "x", "get"}).json() == Json{{"total", 1}});
  lab.restart_all();
  CHECK(lab.ask({"call", "x", "get"}).json() == Json{{"total", 1}});
}

}  // namespace

TEST_CASE("quarantine: a durable child stays in it when all nodes restart, and keeps its last good state") {
  const live::TempDir folder;
  check_durable_child({"--store", "sqlite:" + (folder.path() / "db").string()});
}

TEST_CASE("quarantine: PostgreSQL keeps it as SQLite does" * doctest::skip(!postgresql_test::is_here())) {
  postgresql_test::Server server;
  check_durable_child({"--store", server.where()});
}

TEST_CASE("quarantine: an entity that has crashed a node is activated again only after a restart") {
  CrashLab lab;
  auto flags = lab.with_store();
  const auto file = lab.cluster.directory().write("node.ini", "[entity.segfaults]\ndurable = true\n");
  flags.insert(flags.end(), {"--config", file, "--plugin", live::program_path("libsegfaults.so")});
  lab.start(flags);
  REQUIRE(lab.ask({"call", "segfaults/1", "count"}).json().at("total") == 1);
  lab.send({"call", "segfaults/1", "go"});
  lab.check_contained("segfaults/1", "SIGSEGV");
  for (const auto& name : lab.cluster.names()) {
    const auto call = lab.cluster.ask(name, {"call", "segfaults/1", "go"});
    CHECK_MESSAGE(has(call.err, "quarantined"), call.err);
  }
  CHECK(lab.answers("segfaults/2"));

  REQUIRE(lab.ask({"restart", "segfaults/1", "--yes"}).exit == live::done);
  REQUIRE(eventually([&] { return lab.answers("segfaults/1"); }));
  CHECK(lab.ask({"call", "segfaults/1", "get"}).json() == Json{{"total", 1}});
}

TEST_CASE("quarantine: ensure does not end it, a stop does") {
  CrashLab lab;
  lab.start();
  crash_child(lab, {"--restart", "temporary"});
  check_ensure_refused(lab);
  REQUIRE(lab.ask({"stop", "x"}).exit == live::done);
  REQUIRE(lab.ask(CrashLab::starting("x", "null", "handler", {"--restart", "temporary"})).exit == live::done);
  CHECK(lab.answers("x"));
}

TEST_CASE("quarantine: reset ends it, and the child begins from its args") {
  CrashLab lab;
  lab.start(lab.with_store());
  crash_child(lab, {"--durable"});
  REQUIRE(lab.ask({"reset", "x", "--yes"}).exit == live::done);
  CHECK(lab.ask({"call", "x", "get"}).json() == Json{{"total", 0}});
}

TEST_CASE("quarantine: it holds when nodes with a store are given a crash_file") {
  CrashLab lab;
  lab.start(lab.with_store(), {}, {"a"});
  crash_child(lab, {"--durable"});
  lab.cluster.kill("a");
  lab.cluster.start("a", {"--crash_file", lab.cluster.directory().path() / "crashes"});
  CHECK(eventually([&] { return has(lab.failure("a", "x"), "quarantined"); }));
}

TEST_CASE("quarantine: a lone node remembers it in its crash_file, until the static child's spec changes") {
  CrashLab lab;
  const auto& folder = lab.cluster.directory();
  const auto declare = [&](const std::string& place) {
    return folder.write("a.ini", "crash_file = " + (folder.path() / "crashes").string() +
                                     "\n[child.x]\ntype = faulty\nargs = " +
                                     Json{{"bug", "null"}, {"in", place}}.dump() + "\n");
  };
  lab.start({"--config", declare("timer")}, {}, {"a"});
  lab.send({"call", "x", "go"});
  lab.check_contained("x", "SIGSEGV");
  REQUIRE(eventually([&] { return has(lab.failure("a", "x"), "quarantined"); }));
  CHECK(lab.cluster.logs("a", "write_through_null"));

  declare("nowhere");
  lab.restart_all();
  CHECK(eventually([&] { return lab.answers("x"); }));
}

TEST_CASE("quarantine: the log, doctor, explain and the metrics name the child and show its stack") {
  CrashLab lab;
  lab.start({"--metrics", "127.0.0.1:0"});
  REQUIRE(lab.ask({"start", "bystander", "--count", "9", "--type", "counter"}).exit == live::done);
  crash_child(lab);
  for (const auto& name : lab.cluster.names()) {
    CHECK_MESSAGE(lab.cluster.logs(name, "#0 faulty::write_through_null()"), lab.cluster.log(name));
    const auto port = live::metrics_port(lab.cluster, name);
    CHECK(eventually([&] { return live::scraped(port, "processhub_children_quarantined") == 1; }));
    const bool restarted = has(lab.cluster.log(name), "before this node started");
    CHECK(live::scraped(port, "processhub_native_crashes_total") == (restarted ? 0 : 1));
  }
  const auto doctor = lab.monitor({"doctor"}).out;
  CHECK_MESSAGE(live::occurrences(doctor, "child 'x' crashed node") == 1, doctor);
  CHECK_FALSE_MESSAGE(has(doctor, "bystander"), doctor);
  const auto explained = lab.monitor({"explain", "x"}).out;
  CHECK_MESSAGE(has(explained, "write_through_null"), explained);

  REQUIRE(lab.ask({"restart", "x", "--yes"}).exit == live::done);
  CHECK(eventually([&] { return !has(lab.monitor({"doctor"}).out, "native_crash"); }));
}

}  // namespace quarantine_test
