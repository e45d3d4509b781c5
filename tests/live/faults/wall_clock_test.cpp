// Real nodes whose wall clock is stepped, as by NTP or after a virtual machine was resumed.
#include <doctest/doctest.h>

#include <filesystem>
#include <string>

#include "tests/live/support/process_cluster.hpp"
#include "tests/support/sanitized.hpp"

namespace wall_clock_test {

using live::eventually;
using live::ProcessCluster;
using processhub::kSanitized;

namespace {

void step_clock(const ProcessCluster& cluster, int seconds) {
  const auto& folder = cluster.directory();
  std::filesystem::rename(folder.write("step.new", std::to_string(seconds)), folder.path() / "step");
}

/// Nodes that start from now on follow step_clock().
void use_stepped_clock(ProcessCluster& cluster) {
  const auto program = cluster.directory().write(
      "hubd", "#!/bin/sh\nPH_CLOCK_STEP=" + (cluster.directory().path() / "step").string() +
                  " LD_PRELOAD=" + live::program_path("libclock_step.so") + " exec " +
                  live::program_path("hubd") + " \"$@\"\n");
  std::filesystem::permissions(program, std::filesystem::perms::owner_all);
  cluster.set_program(program);
}

void use_store(ProcessCluster& cluster) {
  cluster.set_flags({"--store", "sqlite:" + (cluster.directory().path() / "store.db").string(), "--plugin",
                     live::program_path("libalarm.so")},
                    {});
}

}  // namespace

TEST_CASE("wall clock: a reminder comes when the clock is stepped past it" * doctest::skip(kSanitized)) {
  ProcessCluster cluster;
  use_store(cluster);
  use_stepped_clock(cluster);
  cluster.start("a");
  REQUIRE(cluster.ask("a", {"start", "bell", "--type", "alarm", "--durable"}).exit == live::done);
  step_clock(cluster, 2 * 3600);
  CHECK(eventually([&] { return cluster.log("a").find("the alarm rings: 1") != std::string::npos; }));
}

TEST_CASE("wall clock: a node that restarts an hour behind raises only clock_skew" *
          doctest::skip(kSanitized)) {
  ProcessCluster cluster;
  use_store(cluster);
  cluster.start({"a", "b", "c"});
  REQUIRE(cluster.ask("a", {"start", "c", "--count", "12", "--type", "counter", "--durable"}).exit == 0);
  cluster.kill("c");
  REQUIRE(eventually([&] { return cluster.all_see({"a", "b"}); }));
  step_clock(cluster, -3600);
  use_stepped_clock(cluster);
  cluster.start("c");
  REQUIRE(eventually([&] { return cluster.all_see({"a", "b", "c"}) && cluster.each_runs_once(12); }));
  // A member that is missing in the store is reported 8 s after the 5 s in which it proves that it reaches
  // it.
  const auto false_alarm = [&] {
    const auto report =
        live::run_program({live::program_path("zmq-monitor"), cluster.endpoint("a"), "--json", "doctor"}).out;
    CHECK_MESSAGE(report.find("clock_skew") != std::string::npos, report);
    return report.find("no_session") != std::string::npos || report.find("store_copied") != std::string::npos;
  };
  CHECK_FALSE(eventually(false_alarm, std::chrono::seconds(16)));
}

}  // namespace wall_clock_test
