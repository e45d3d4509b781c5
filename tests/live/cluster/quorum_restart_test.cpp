// Real nodes under majority_quorum, most of which restart at once.
#include <doctest/doctest.h>

#include <string>

#include "tests/live/support/fault_checks.hpp"
#include "tests/live/support/process_cluster.hpp"

namespace quorum_restart_test {

using live::eventually;
using live::Json;
using live::Names;
using live::ProcessCluster;

namespace {

void start_three(ProcessCluster& cluster, const std::string& options) {
  const auto file = cluster.directory().write(
      "quorum.ini", options +
                        "partition_tolerance = majority_quorum\n[partition_tolerance]\nquorum_lease = 1s\n"
                        "initial_cluster_size = 3\n");
  cluster.set_flags({"--config", file}, {});
  cluster.start(Names{"a", "b", "c"});
  live::start_counters(cluster, "a", "x", 6);
  live::require_quiet(cluster, 6);
}

void restart(ProcessCluster& cluster, const Names& names) {
  for (const auto& name : names) cluster.kill(name);
  cluster.start(names);
}

std::string doctor(const ProcessCluster& cluster) {
  return live::run_program({live::program_path("zmq-monitor"), "--connect", cluster.endpoint("a"), "doctor"})
      .out;
}

}  // namespace

TEST_CASE("majority quorum: with a store, two of three nodes restart, then all, and no operator is needed") {
  ProcessCluster cluster;
  start_three(cluster, "store = sqlite:" + (cluster.directory().path() / "db").string() + "\n");
  REQUIRE(cluster.ask("a", {"start", "till", "--type", "counter", "--durable"}).exit == live::done);
  int total = 0;
  for (const auto& names : {Names{"b", "c"}, Names{"a", "b"}, Names{"a", "b", "c"}}) {
    restart(cluster, names);
    REQUIRE(eventually([&] { return cluster.ask("a", {"call", "till", "get"}).exit == live::done; }));
    CHECK(cluster.query("a", {"call", "till", "add", R"({"by": 1})"}) == Json{{"total", ++total}});
    CHECK(doctor(cluster).find("store_shared") == std::string::npos);
  }
}

TEST_CASE("majority quorum: with nowhere to keep votes, doctor says that two restarts have lost them") {
  ProcessCluster cluster;
  start_three(cluster, "");
  restart(cluster, {"b", "c"});
  std::string said;
  CHECK_MESSAGE(eventually([&] { return (said = doctor(cluster)).find("votes_lost") != std::string::npos; }),
                said);
  REQUIRE(cluster.ask("a", {"reset-cluster-size", "--yes"}).exit == live::done);
  live::require_quiet(cluster, 6);
}

}  // namespace quorum_restart_test
