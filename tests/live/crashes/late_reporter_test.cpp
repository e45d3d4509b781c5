// A crash costs one real node even if its reporter is later than the failure detector, or never runs.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/file.h>

#include <csignal>
#include <filesystem>
#include <string>

#include "tests/live/crashes/crash_lab.hpp"
#include "tests/support/sanitized.hpp"

namespace late_reporter_test {

using live::CrashLab;
using live::eventually;
using live::has;
using live::Names;

namespace {

/// Its nodes have a reporter that waits for release().
class LateReporterLab : public CrashLab {
 public:
  LateReporterLab() {
    const auto gate = cluster.directory().write("gate", "");
    gate_ = live::Fd(::open(gate.c_str(), O_RDONLY | O_CLOEXEC));
    REQUIRE(::flock(gate_.get(), LOCK_EX) == 0);
    reporter_ = write_script("processhub-report", "flock " + gate + " true\nexec " +
                                                      live::program_path("processhub-report") + " \"$@\"");
    use_copy_of_library();
  }

  /// A lease on the reporter's file blocks execve(), as a disk that does not answer would.
  void block_exec() {
    lease_ = live::Fd(::open(reporter_.c_str(), O_RDONLY | O_CLOEXEC));
    REQUIRE(::fcntl(lease_.get(), F_SETSIG, SIGURG) == 0);  // ignored by default, unlike SIGIO
    REQUIRE(::fcntl(lease_.get(), F_SETLEASE, F_WRLCK) == 0);
  }
  void release() { gate_.close(); }

  /// The child "x" crashes its node. The other nodes give that node up, take over its other child, and hold
  /// "x" in quarantine. Returns the name of the crashed node.
  std::string crash_and_check_takeover(const std::string& bug, const std::string& place) {
    REQUIRE(ask(starting("x", bug, place)).exit == live::done);
    auto crashed = node_of("x");
    REQUIRE(ask({"start", "bystander", "--type", "counter"}).exit == live::done);
    if (node_of("bystander") != crashed) REQUIRE(ask({"migrate", "bystander", crashed}).exit == live::done);
    send({"call", "x", place == "inline" ? "go_inline" : "go"});
    for (const auto& name : cluster.names()) {
      if (name == crashed) continue;
      REQUIRE_MESSAGE(cluster.logs(name, " is down: "), cluster.log(name));
      CHECK(eventually([&] { return cluster.ask(name, {"call", "bystander", "get"}).exit == live::done; }));
      REQUIRE_MESSAGE(has(failure(name, "x"), "quarantined: it crashed node " + crashed), cluster.log(name));
    }
    return crashed;
  }

 private:
  std::string reporter_{};
  live::Fd gate_{};
  live::Fd lease_{};
};

}  // namespace

TEST_CASE("late reporter: the child is quarantined before the takeover, and the stack is stored later") {
  LateReporterLab lab;
  lab.start(lab.with_store());
  const auto crashed = lab.crash_and_check_takeover("null", "inline");
  CHECK(lab.cluster.process(crashed).running());
  lab.release();
  CHECK(lab.check_contained("x", "write_through_null").node == crashed);

  for (const auto& name : lab.cluster.names()) CHECK(lab.cluster.terminate(name) == 0);
  lab.cluster.start("a");
  CHECK_MESSAGE(lab.cluster.logs("a", "write_through_null"), lab.cluster.log("a"));
}

TEST_CASE("late reporter: a node whose reporter hangs dies, and is contained with keys and a corrupt heap" *
          doctest::skip(processhub::kSanitized)) {
  LateReporterLab lab;
  const auto keys = lab.cluster.directory().path() / "keys";
  REQUIRE(live::run_hubctl({"keygen", "cluster", "--dir", keys}).exit == live::done);
  lab.start({"--secret_key_file", keys / "cluster.key"},
            {"--key", keys / "cluster.key", "--server-key", keys / "cluster.pub"});
  lab.crash_and_check_takeover("heap", "handler");
  CHECK(lab.check_contained("x", "SIGABRT").exit == 128 + SIGABRT);
}

TEST_CASE("late reporter: a node that cannot read the reporter's program dies, and is contained") {
  LateReporterLab lab;
  lab.start();
  lab.block_exec();
  const auto crashed = lab.crash_and_check_takeover("null", "handler");
  const auto death = lab.await_death();
  CHECK(death.node == crashed);
  if (!processhub::kSanitized) CHECK(death.exit == 128 + SIGKILL);
}

TEST_CASE("late reporter: a node without the reporter is contained") {
  CrashLab lab;
  lab.use_copy_of_library();
  lab.start();
  REQUIRE(lab.ask(CrashLab::starting("x", "null", "handler")).exit == live::done);
  lab.send({"call", "x", "go"});
  lab.check_contained("x", "SIGSEGV");
}

}  // namespace late_reporter_test
