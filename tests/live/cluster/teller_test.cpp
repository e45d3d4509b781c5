// Plugin options, errors with a reason, call cycles and deferred moves, on real nodes and through the tools.
#include <doctest/doctest.h>

#include <string>

#include "tests/live/support/process_cluster.hpp"
#include "tests/support/folders.hpp"

namespace teller_test {

using live::eventually;
using live::Json;

namespace {

bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

struct Tellers {
  Tellers() {
    const auto file =
        cluster.directory().write("n.ini", "migration = hot_swap\n[plugin.teller]\nbalance = 100\n");
    cluster.set_flags({"--config", file, "--plugin", live::program_path("libteller.so")}, {});
    cluster.start("a");
    cluster.start("b");
    REQUIRE(eventually([&] { return cluster.all_see({"a", "b"}); }));
    for (const auto* node : {"a", "b"}) {
      const auto id = std::string("t") + node;
      REQUIRE(cluster.ask("a", {"start", id, "--type", "teller"}).exit == live::done);
      REQUIRE(cluster.ask("a", {"migrate", id, node}).exit == live::done);
    }
  }
  live::ProcessCluster cluster;
};

}  // namespace

TEST_CASE("plugin options: hubd refuses a wrong, unknown or missing one with its place") {
  const live::TempDir folder;
  const auto complaint = [&](const std::string& lines) {
    const auto file =
        folder.write("n.ini", "listen = tcp://127.0.0.1:0\nplugin = " + live::program_path("libteller.so") +
                                  "\n[plugin.teller]\n" + lines);
    const auto answer = live::run_program({live::program_path("hubd"), "--config", file});
    CHECK(answer.exit > 0);
    return answer.err;
  };
  const auto wrong = complaint("balance = much\n");
  CHECK_MESSAGE((has(wrong, "n.ini:4: ") && has(wrong, "balance: expected a whole number")), wrong);
  const auto unknown = complaint("balance = 1\nlimit = 2\n");
  CHECK_MESSAGE((has(unknown, "n.ini:5: ") && has(unknown, "unknown option 'limit'")), unknown);
  const auto missing = complaint("");
  CHECK_MESSAGE((has(missing, "n.ini:2: ") && has(missing, "balance is not set")), missing);
}

TEST_CASE_FIXTURE(Tellers, "reason: hubctl and Python show the handler's own code") {
  const auto failure = cluster.ask("a", {"call", "tb", "withdraw", R"({"amount": 101})"}).json();
  CHECK(failure == Json{{"code", "invalid"},
                        {"reason", "overdrawn"},
                        {"error", "the balance is too low"},
                        {"delivered", "yes"}});
  const auto plain =
      live::run_hubctl({"--connect", cluster.endpoint("a"), "call", "ta", "withdraw", "[101]"});
  CHECK_MESSAGE(has(plain.err, "overdrawn: the balance is too low"), plain.err);
  const std::string script = R"(
import sys
sys.path.insert(0, sys.argv[1])
import processhub
try:
    processhub.Client(sys.argv[2]).call('tb', 'withdraw', {'amount': 101})
except processhub.Error as error:
    print(error.code, error.reason, error.text, sep='|')
)";
  const std::string modules = folders::source() + "/tools/python";
  const auto python =
      live::run_program({"/usr/bin/python3", "-B", "-c", script, modules, cluster.endpoint("a")});
  CHECK_MESSAGE(python.out == "invalid|overdrawn|the balance is too low\n", python.err);
}

TEST_CASE_FIXTURE(Tellers, "exclusive: a call cycle across two nodes is named") {
  const auto failure = cluster.ask("a", {"call", "ta", "ask", R"({"tellers": ["tb", "ta"]})"}).json();
  CHECK(failure.at("error") == "call cycle with exclusive handlers: ta (ask) -> tb (ask) -> ta");
  const auto own = cluster.ask("a", {"call", "ta", "ask", R"({"tellers": ["ta"]})"}).json();
  CHECK(own.at("error") == "call cycle with exclusive handlers: ta (ask) -> ta");
}

TEST_CASE_FIXTURE(Tellers, "may_move: explain shows who defers, and the child moves when it is free") {
  REQUIRE(cluster.query("a", {"call", "ta", "withdraw", "[1]"}) == 99);
  REQUIRE(cluster.ask("a", {"call", "ta", "set_busy", "[true]"}).exit == live::done);
  CHECK(cluster.ask("a", {"--timeout", "1s", "migrate", "ta", "b"}).exit != live::done);
  std::string explained;
  CHECK_MESSAGE(eventually([&] {
                  explained = live::run_program({live::program_path("zmq-monitor"), "--connect",
                                                 cluster.endpoint("b"), "explain", "ta"})
                                  .out;
                  return has(explained, "has deferred the move to b");
                }),
                explained);
  REQUIRE(cluster.ask("a", {"call", "ta", "set_busy", "[false]"}).exit == live::done);
  CHECK(eventually([&] { return cluster.placement("a")["b"] == 2; }));
  CHECK(cluster.query("a", {"call", "ta", "withdraw", "[1]"}) == 98);
}

TEST_CASE_FIXTURE(Tellers, "blocking: a native crash in a blocking function is blamed on its child") {
  cluster.ask("a", {"cast", "tb", "crash_in_blocking", "{}"});
  CHECK(cluster.logs("b", "a blocking function"));
  CHECK(cluster.logs("a", "quarantined"));
}

}  // namespace teller_test
