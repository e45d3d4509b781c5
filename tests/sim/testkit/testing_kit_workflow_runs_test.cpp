// The runs of workflows: their share of the pool, their options, and what ends or moves them.
#include <algorithm>
#include <map>

#include "tests/sim/testkit/testing_kit_flows.hpp"

namespace testing_kit_workflow_runs_test {

using namespace testing_kit_flows;

namespace {

/// In the simulator, the work of a run takes effect at the end of this time.
void set_run_time(Flows& flows, const std::string& time) {
  flows.faults("worker_blocking_max=" + time + " worker_blocking_min=" + time);
}

Function fan(int count, Log& ran) {
  return [count, &ran](ph::Steps& steps) -> Text {
    const std::vector<int> items(steps.id() == "flow/1" ? count : 1);
    co_await steps.run_each("one", items, [&](int) { ran.push_back(steps.id()); });
    co_return "done";
  };
}

}  // namespace

TEST_CASE("workflow runs: run_each gives each run its own item, and yields the results in order") {
  Flows flows(
      [](ph::Steps& steps) -> Text {
        const std::vector amounts{10, 20, 30};
        std::string paid;
        const auto pay = [](int cents, std::string_view key) { return std::to_string(cents) + key.back(); };
        const auto results = co_await steps.run_each("pay", amounts, pay);
        for (const auto& one : results) paid += one.value() + ' ';
        co_return paid;
      },
      {}, true);
  CHECK(flows.result() == "101 202 303 ");
}

TEST_CASE("workflow runs: workflows take turns, and leave a quarter of the pool to others") {
  Log ran;
  Flows flows(fan(1'000, ran));
  set_run_time(flows, "1s");
  flows.begin("flow/1", 2'500ms);
  CHECK(ran.size() == 24);
  CHECK(flows.result("flow/2", 2s) == "done");
  CHECK((flows.result() == "done" && ran.size() == 1'001));
}

TEST_CASE("workflow runs: a join and a stop wait for those that have begun, and begin no others") {
  Log ran;
  Flows flows(fan(30, ran), {}, false, "drain_timeout = 60s");
  set_run_time(flows, "15s");
  for (int i = 1; i <= 12; ++i) flows.begin("flow/" + std::to_string(i), 10ms);
  flows.add_node("b");
  flows.run_for(20s);
  REQUIRE(flows.leave("a"));
  REQUIRE(flows.leave("b"));
  const auto before = ran.size();
  CHECK(before < 41);
  flows.restart("a");
  flows.run_for(2min);
  CHECK(flows.find<ph::WorkflowView>("a", "flow", {.equal = {{"status", "completed"}}}).value().rows.size() ==
        12);
  CHECK(ran.size() == 41);
}

TEST_CASE("workflow runs: one that ends its node waits for an operator, and its neighbour goes on") {
  std::map<std::string, int> attempts;
  bool is_fatal = true;
  Flows flows([&](ph::Steps& steps) -> Text {
    co_return co_await steps.run("work", [&] { return ++attempts[steps.id()], std::string("done"); });
  });
  set_run_time(flows, "1s");
  flows.begin("flow/1", 100ms);
  flows.begin("flow/2", 100ms);
  int deaths = 0;
  const auto kills = [&] { return is_fatal && attempts["flow/1"] > deaths; };
  while (flows.run_until(kills, 1min) && deaths < 10) ++deaths, flows.crash("a"), flows.restart("a");
  CHECK(deaths == 6);
  CHECK((flows.view().status == Status::blocked &&
         flows.shows("6 attempts in a row have ended with their node")));
  CHECK(flows.result("flow/2") == "done");
  is_fatal = false;
  REQUIRE(flows.restart_child("a", "flow/1"));
  CHECK(flows.result() == "done");
}

TEST_CASE("workflow runs: after its attempts a step yields an error, so the function can undo its work") {
  int attempts = 0;
  Flows flows([&](ph::Steps& steps) -> Text {
    const auto pay = [&] { ++attempts, throw std::runtime_error("503"); };
    const auto paid = co_await steps.run("pay", pay, {.attempts = 3});
    co_return paid.error().reason + ": " + paid.error().message;
  });
  CHECK((flows.result() == "step_failed: the step 'pay' threw an exception: 503" && attempts == 3));
}

TEST_CASE("workflow runs: a cancel ends a cancellable one that waits, and undo steps still run") {
  Log ran;
  Flows flows([&](ph::Steps& steps) -> Text {
    const auto pay = [&] { ran.emplace_back("pay"), throw std::runtime_error("503"); };
    const auto paid = co_await steps.run("pay", pay, {.cancellable = true});
    co_await steps.run("undo", [&] { ran.emplace_back("undo"); });
    co_return paid.error();
  });
  flows.begin("flow/1", 40s);
  REQUIRE(flows.view().status == Status::blocked);
  REQUIRE(flows.call("a", "flow/1", ph::CancelWorkflow{}));
  CHECK((flows.result("flow/1", 1s) == "cancelled" && flows.view().status == Status::cancelled));
  CHECK((ran.size() == 7 && ran.back() == "undo"));
}

TEST_CASE("workflow runs: a cancellable one does not begin after a cancel that was stored during an outage") {
  int attempts = 0;
  Flows flows([&](ph::Steps& steps) -> Text {
    const auto pay = [&] { ++attempts, throw std::runtime_error("503"); };
    co_return (co_await steps.run("pay", pay, {.cancellable = true})).error();
  });
  flows.add_front();
  flows.begin("flow/1", 500ms);
  flows.crash("a");
  REQUIRE(flows.send("front", "flow/1", ph::CancelWorkflow{}));
  flows.run_for(10s);
  flows.restart("a");
  CHECK((flows.result() == "cancelled" && attempts == 1));
}

TEST_CASE("workflow runs: attempts that a graceful stop cuts off do not count as deaths of the node") {
  Log ran;
  Flows flows(fan(1, ran), {}, false, "drain_timeout = 1s");
  set_run_time(flows, "60s");
  flows.begin();
  for (int deploys = 0; deploys < 8; ++deploys) {
    (void)flows.leave("a");
    flows.restart("a");
    flows.run_for(10s);
  }
  CHECK(flows.result() == "done");
}

TEST_CASE("workflow runs: a cancel ends those of a fan that have no thread yet") {
  int ran = 0;
  Flows flows([&](ph::Steps& steps) -> Text {
    const std::vector<int> items(100);
    const auto all = co_await steps.run_each("one", items, [&](int) { ++ran; }, {.cancellable = true});
    co_return std::to_string(std::ranges::count_if(all, [](const auto& one) { return one.ok(); }));
  });
  set_run_time(flows, "1s");
  flows.begin("flow/1", 1'500ms);
  REQUIRE(flows.call("a", "flow/1", ph::CancelWorkflow{}));
  const auto succeeded = flows.result();
  CHECK((succeeded == std::to_string(ran) && ran >= 12 && ran <= 24));
}

}  // namespace testing_kit_workflow_runs_test
