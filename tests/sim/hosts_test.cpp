// Hosts in the simulator. Most cases play one short history many times, and kill a host at each frame in
// turn.
#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <string>

#include "tools/hub-sim/swarm/life.hpp"

namespace hosts_test {

using namespace processhub;
using namespace processhub::sim;

namespace {

/// Checks all invariants for each frame up to the end of `history`, and then calls `check`.
void break_at_each_frame(const std::string& history, const std::function<void(const SimCluster&)>& check) {
  auto plan = Plan::parse("fault hosts true\n" + history).value();
  auto& frame = plan.faults.worker.host.break_at;
  for (frame = 1;; ++frame) {
    CAPTURE(frame);
    Life life(plan, {.quiet_steady = {}}, {});
    for (const auto& action : plan.actions) life.act(action.at, action.words);
    life.run_to(plan.active);
    const bool has_broken = life.cluster().workers().host_deaths != 0;
    check(life.cluster());
    life.stop_faults();
    life.end(plan);
    if (!life.unbroken()) FAIL_CHECK(life.cluster().violations().front().what);
    if (!has_broken) break;
  }
  CHECK(frame > 10);
}

bool has_started(const SimCluster& cluster) {
  const auto& start = cluster.operations().front();
  return start.ok() && start.started.errors().empty();
}

void check_each_message_begins_once(const SimCluster& cluster) {
  for (const auto& op : cluster.operations())
    if (op.message != 0 && has_started(cluster))
      CHECK(std::ranges::count(cluster.workers().handled, op.message, &Handled::number) == 1);
}

}  // namespace

TEST_CASE("simulated hosts: each message of a batch begins exactly once, wherever the pipe breaks") {
  break_at_each_frame(R"(0us boot a seeds a
3s start a hosted c1 c2
4s call a c1 add 1 #1 1s
4s cast a c1 1 #2
4s call a c1 add 1 #3 1s
4s cast a c2 1 #4
4s call a c2 add 1 #5 1s
5s end)",
                      check_each_message_begins_once);
}

TEST_CASE("simulated hosts: no call to a durable child fails, wherever the pipe of its shared host breaks") {
  break_at_each_frame(R"(option store simulated
0us boot a seeds a
3s start a hosted l1..l2/ledger/////durable
4s book a l1 @1 2s
4s book a l1 @2 2s
4s book a l2 @3 2s
6s end)",
                      [](const SimCluster& cluster) {
                        if (has_started(cluster))
                          CHECK(std::ranges::all_of(cluster.operations(), &Operation::ok));
                      });
}

TEST_CASE("simulated hosts: a host's death during a passivation does not excuse a later crash") {
  break_at_each_frame(R"(fault worker_passivate_after 200ms
0us boot a seeds a
3s start a hosted c1
4s call a c1 crash 0 #1 1s
5s end)",
                      check_each_message_begins_once);
}

TEST_CASE(
    "simulated hosts: a node whose hosts do not start leaves their children to others, and none fails") {
  for (const std::string migration : {"cold_swap", "hot_swap"}) {
    CAPTURE(migration);
    auto plan = Plan::parse(
                    "fault hosts true\noption store simulated\noption hosts_per_type counter=2,ledger=1\n"
                    "option migration " +
                    migration + R"(
0us boot a seeds a
0us boot b seeds a
3s start a hosted c1..c8 l1..l8/ledger/////durable
20s end)")
                    .value();
    plan.faults.worker.host.failing_node = "b";
    Life life(plan, {.quiet_steady = {}}, {});
    for (const auto& action : plan.actions) life.act(action.at, action.words);
    life.run_to(plan.active);
    const auto running_on = [&](std::string_view node) {
      return std::ranges::count_if(life.cluster().workers().activations, [&](const Activation& one) {
        return one.up && one.live() && one.node.name() == node;
      });
    };
    CHECK(has_started(life.cluster()));
    CHECK(running_on("a") == 16);
    life.stop_faults();
    CHECK(life.cluster().run_until([&] { return running_on("b") > 0; }, std::chrono::seconds(10)));
    life.end(plan);
    if (!life.unbroken()) FAIL_CHECK(life.cluster().violations().front().what);
    for (const auto& one : life.cluster().workers().activations)
      CHECK(one.exit == protocol::WorkerExit::stopped);
  }
}

TEST_CASE("simulated hosts: a seed with hosts always gives the same history") {
  const auto trace_hash = [](std::uint64_t seed) {
    TraceTail tail(0);
    const auto result = run_swarm(seed, {.nodes_max = 3, .stores = 1, .faults = {{"hosts", "true"}}},
                                  [&](const std::string& line) { tail.add(line); });
    CHECK_FALSE(result.violation);
    return tail.hash();
  };
  for (std::uint64_t seed = 1; seed <= 3; ++seed) CHECK(trace_hash(seed) == trace_hash(seed));
}

}  // namespace hosts_test
