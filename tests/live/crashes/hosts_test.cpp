// Workers in hosts, on real nodes.
#include <doctest/doctest.h>

#include <csignal>
#include <fstream>

#include "tests/live/crashes/crash_lab.hpp"
#include "tests/support/folders.hpp"

namespace hosts_test {

using live::CrashLab;
using live::eventually;
using live::has;
using live::Json;
using live::Names;

/// The first host that has a process.
Json running_host(const CrashLab& lab) {
  for (const auto& host : lab.monitor({"--json", "hosts"}).json())
    if (host.at("pid") != 0 && host.at("workers") != 0) return host;
  FAIL("no host runs");
  return {};
}

/// A zombie has ended; the machine's init may be slow to reap it.
bool has_ended(int pid) {
  std::string number, name, state;
  std::ifstream("/proc/" + std::to_string(pid) + "/stat") >> number >> name >> state;
  return state.empty() || state == "Z";
}

TEST_CASE("hosts: a segfault fails one call, and the log and the monitor show it") {
  CrashLab lab;
  lab.start(lab.with_store(), {}, {"a"});
  REQUIRE(lab.ask(CrashLab::starting("x", "null", "handler", {"--executor", "process", "--durable"})).exit ==
          live::done);
  CHECK(lab.ask({"lookup", "x"}).json().at("spec").at("executor") == "process");
  REQUIRE(lab.ask({"call", "x", "count"}).exit == live::done);
  const auto crashed = lab.ask({"call", "x", "go"});
  CHECK_MESSAGE(has(crashed.out + crashed.err, "worker_crashed"), crashed.err);
  CHECK_MESSAGE(has(crashed.out + crashed.err, "SIGSEGV"), crashed.err);
  CHECK(lab.ask({"call", "x", "get"}).json().at("total") == 1);
  CHECK_MESSAGE(lab.cluster.logs("a", "write_through_null"), lab.cluster.log("a"));

  CHECK(running_host(lab).at("memory") > 1 << 20);
  CHECK(has(lab.monitor({"hosts"}).out, "died of SIGSEGV"));
  const auto doctor = lab.monitor({"doctor"}).out;
  CHECK_MESSAGE(has(doctor, "host_crash"), doctor);
}

TEST_CASE("hosts: a host that is stuck in a handler ends with its node") {
  CrashLab lab;
  lab.start({}, {}, {"a"});
  REQUIRE(lab.ask(CrashLab::starting("x", "hang", "handler", {"--executor", "process"})).exit == live::done);
  const int host = running_host(lab).at("pid");
  REQUIRE(lab.ask({"call", "x", "go", "--timeout", "200ms"}).exit != live::done);
  lab.cluster.kill("a");
  CHECK(eventually([&] { return has_ended(host); }));
}

TEST_CASE("hosts: with isolate, a bug that children meet one after another costs one node") {
  CrashLab lab;
  auto flags = lab.with_store();
  flags.insert(flags.end(), {"--on_native_crash", "isolate"});
  lab.start(flags);
  Names ids;
  for (int i = 0; i < 9; ++i) {
    const auto& id = ids.emplace_back("x" + std::to_string(i));
    REQUIRE(lab.ask(CrashLab::starting(id, "null", "handler", {"--durable"})).exit == live::done);
    REQUIRE(lab.ask({"call", id, "count"}).exit == live::done);
  }
  lab.send({"cast", ids.front(), "go"});
  lab.await_death();
  const auto hosted = [&] {
    std::size_t workers = 0;
    for (const auto& host : lab.monitor({"--json", "hosts"}).json()) workers += host.value("workers", 0U);
    return workers;
  };
  REQUIRE(eventually([&] { return hosted() == ids.size(); }));
  for (const auto& id : ids) {
    const auto crashed = lab.ask({"call", id, "go"});
    CHECK_MESSAGE(has(crashed.out + crashed.err, "SIGSEGV"), crashed.err);
    CHECK(lab.ask({"call", id, "get"}).json().at("total") == 1);
  }
  for (const auto& name : lab.cluster.names()) CHECK(lab.cluster.process(name).running());
  CHECK(has(lab.monitor({"doctor"}).out, "hubctl unisolate faulty"));

  REQUIRE(lab.ask({"unisolate", "faulty"}).exit == live::done);
  REQUIRE(eventually([&] { return !has(lab.monitor({"doctor"}).out, "isolated_type"); }));
  REQUIRE(lab.ask({"restart", ids.front(), "--yes"}).exit == live::done);
  CHECK(eventually([&] { return hosted() == ids.size() - 1; }));
}

TEST_CASE("hosts: an isolated type keeps the concurrency of its threads") {
  CrashLab lab;
  lab.start({"--on_native_crash", "isolate", "--pool_threads", "3"}, {}, {"a", "b"});
  for (int i = 0; i < 12; ++i) {
    const Names flags{"--executor", i < 4 ? "dedicated" : "pooled"};
    REQUIRE(lab.ask(CrashLab::starting("x" + std::to_string(i), "null", "handler", flags)).exit ==
            live::done);
  }
  lab.send({"cast", "x0", "go"});
  lab.await_death();
  std::size_t own = 0, shared = 0;
  REQUIRE(eventually([&] {
    std::size_t workers = own = shared = 0;
    for (const auto& host : lab.monitor({"--json", "hosts"}).json()) {
      workers += host.value("workers", 0U);
      ++(host.value("child", "").empty() ? shared : own);
    }
    return workers == 12;
  }));
  CHECK(own == 4);
  CHECK(shared == 3);
}

TEST_CASE("hosts: a program that does not call run_if_host refuses the executor") {
  CrashLab lab;
  lab.cluster.set_program(live::program_path("faulty_node"));
  lab.start({}, {}, {"a"});
  const auto refused = lab.ask(CrashLab::starting("x", "", "", {"--executor", "process"}));
  CHECK(refused.exit == live::said_no);
  CHECK_MESSAGE(has(refused.out + refused.err, "run_if_host"), refused.err);
}

TEST_CASE("hosts: a Python worker that C++ workers call keeps its state through kill -9 and a move") {
  CrashLab lab;
  auto flags = lab.with_store();
  flags.insert(flags.end(), {"--plugin", live::program_path("libtally.so"), "--host_command",
                             "env PYTHONPATH='" + folders::source() +
                                 "/tools/python' /usr/bin/python3 -B -m processhub.host '" +
                                 folders::source() + "/examples/tally/tally.py'"});
  lab.start(flags);
  REQUIRE(lab.ask({"start", "sales", "--type", "tally", "--durable"}).exit == live::done);
  REQUIRE(lab.ask({"start", "till", "--type", "cashier", "--args", R"({"tally":"sales"})"}).exit ==
          live::done);
  const auto sell = [&] { return lab.ask({"call", "till", "sell", R"({"price":5})"}).json().at("total"); };
  CHECK(sell() == 5);

  REQUIRE(::kill(running_host(lab).at("pid"), SIGKILL) == 0);
  CHECK(sell() == 10);

  const std::string target = lab.node_of("sales") == "a" ? "b" : "a";
  REQUIRE(lab.ask({"migrate", "sales", target}).exit == live::done);
  CHECK(running_host(lab).at("node") == target);
  CHECK(sell() == 15);

  lab.cluster.kill(target);
  REQUIRE(eventually([&] { return lab.cluster.each_runs_once(2); }));
  CHECK(sell() == 20);
}

}  // namespace hosts_test
