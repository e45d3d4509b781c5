// Deaths of a real node for which no child is blamed, and nodes that cannot report a crash.
#include <doctest/doctest.h>

#include <csignal>
#include <string>

#include "tests/live/crashes/crash_lab.hpp"
#include "tests/support/sanitized.hpp"

namespace blame_test {

using live::CrashLab;
using live::eventually;
using live::has;
using live::Names;

namespace {

CrashLab::Death check_taken_over(CrashLab& lab, const std::string& id) {
  auto death = lab.await_death();
  CHECK(eventually([&] { return lab.answers(id); }));
  CHECK_FALSE(has(death.log, "crashed node"));
  for (const auto& name : lab.cluster.names()) CHECK_FALSE(has(lab.cluster.log(name), "crashed node"));
  lab.cluster.start(Names{death.node});
  return death;
}

}  // namespace

TEST_CASE("blame: a signal from outside blames nobody, not even the child whose handler is running") {
  CrashLab lab;
  lab.start();
  for (const int signal : {SIGKILL, SIGABRT, SIGSEGV}) {
    CAPTURE(signal);
    const auto id = "x" + std::to_string(signal);
    REQUIRE(lab.ask(CrashLab::starting(id, "hang", "handler")).exit == live::done);
    const auto node = lab.node_of(id);
    REQUIRE(lab.ask({"cast", id, "go"}).exit == live::done);
    REQUIRE(eventually([&] { return has(lab.monitor({"doctor"}).out, "child '" + id + "' has been in"); }));
    lab.cluster.process(node).send_signal(signal);
    const auto death = check_taken_over(lab, id);
    if (!processhub::kSanitized) CHECK(death.exit == 128 + signal);
  }
}

TEST_CASE("blame: a fault in a thread that a worker has started prints its stack and blames nobody") {
  CrashLab lab;
  lab.start();
  REQUIRE(lab.ask(CrashLab::starting("x", "thread", "timer")).exit == live::done);
  lab.send({"cast", "x", "go"});
  const auto log = check_taken_over(lab, "x").log;
  CHECK_MESSAGE(has(log, "no child is blamed\n#0 faulty::write_through_null()"), log);
}

TEST_CASE("blame: a fault in a forked copy ends that copy only") {
  CrashLab lab;
  lab.start({}, {}, {"a", "b"});
  REQUIRE(lab.ask(CrashLab::starting("x", "fork", "handler")).exit == live::done);
  CHECK(lab.ask({"call", "x", "go"}).exit == live::done);
  CHECK(lab.answers("x"));
  for (const auto& name : lab.cluster.names()) CHECK_FALSE(has(lab.cluster.log(name), "crashed node"));
}

TEST_CASE("blame: with crash_handler = off a fault is left to the system") {
  CrashLab lab;
  lab.start({"--crash_handler", "off"}, {}, {"a", "b"});
  REQUIRE(lab.ask(CrashLab::starting("x", "null", "timer")).exit == live::done);
  lab.send({"cast", "x", "go"});
  check_taken_over(lab, "x");
}

TEST_CASE("blame: a node without the reporter says so when it starts") {
  CrashLab lab;
  lab.cluster.start("with");
  lab.use_copy_of_library();
  lab.cluster.start("without");
  CHECK_MESSAGE(lab.cluster.logs("without", "processhub-report is neither in"), lab.cluster.log("without"));
  REQUIRE(lab.cluster.logs("with", " listens on "));
  CHECK_FALSE(has(lab.cluster.log("with"), "processhub-report"));
}

}  // namespace blame_test
