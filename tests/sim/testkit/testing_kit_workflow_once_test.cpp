// A cancel, an input and a patch each count once, also in loops and when `keep` passes.
#include <sstream>

#include "tests/sim/testkit/testing_kit_flows.hpp"

namespace testing_kit_workflow_once_test {

using namespace testing_kit_flows;

namespace {

auto charge(ph::Steps& steps, int& charges, ph::StepOptions options = {}) {
  const auto work = [total = &charges] { ++*total; };
  return steps.run("charge", work, options);
}

}  // namespace

TEST_CASE("workflow cancels: a cancel that has decided a first_of counts once") {
  for (const bool replays : {false, true}) {
    int charges = 0;
    Flows flows(
        [&](ph::Steps& steps) -> Text {
          for (;;) {
            const auto month = steps.sleep("month", 1h);
            const auto notice = steps.receive<Note>("notice");
            if (co_await steps.first_of("next", month, notice) == 1) co_return "ended";
            (co_await month).ignore();
            co_await charge(steps, charges);
          }
        },
        {}, replays);
    flows.begin();
    for (const int cancels : {1, 2}) {
      REQUIRE(flows.send("a", "flow/1", ph::CancelWorkflow{}));
      flows.run_for(1min);
      CHECK(charges == cancels);
    }
  }
}

TEST_CASE("workflow cancels: a cancelled loser of first_of wins the next one") {
  Flows flows([](ph::Steps& steps) -> Text {
    const auto contract = steps.sleep("contract", 24h);
    for (int months = 0;; ++months) {
      const auto month = steps.sleep("month", 1h);
      if (co_await steps.first_of("next", month, contract) == 1) co_return std::to_string(months);
      (co_await month).ignore();
    }
  });
  flows.begin();
  REQUIRE(flows.send("a", "flow/1", ph::CancelWorkflow{}));
  CHECK(flows.result() == "1");
}

TEST_CASE("workflow cancels: a second cancel counts if release 0.4 has stored the first as pending") {
  // A function that does not read the index leaves the same journal as that release.
  const auto version = [](bool reads_index, bool throws) -> Function {
    return [=](ph::Steps& steps) -> Text {
      if (steps.key() == "boss") co_return (co_await steps.receive<Note>("note")).value().text;
      const auto note = steps.receive<Note>("note");
      const auto offer = steps.sleep("offer", 1h);
      const auto race = steps.first_of("race", note, offer);
      if (reads_index && co_await race == 0) (co_await note).ignore();
      const Begin approval;
      static_cast<void>(co_await steps.call("approve", "flow/boss", approval));
      if (throws) throw std::runtime_error("a bug");
      co_return (co_await steps.sleep("trial", 10s)) ? "slept" : "cancelled";
    };
  };
  for (const bool is_blocked : {false, true})
    for (const bool cancels_again : {false, true}) {
      CAPTURE(is_blocked);
      Flows flows(version(false, is_blocked));
      const auto send = [&](const char* id, const auto& message) {
        REQUIRE(flows.send("a", id, message));
        flows.run_for(5s);
      };
      flows.begin();
      send("flow/1", ph::CancelWorkflow{});
      if (is_blocked) send("flow/boss", Note{});
      flows.deploy(version(true, false));
      if (cancels_again) send("flow/1", ph::CancelWorkflow{});
      is_blocked ? send("flow/1", ph::RetryWorkflow{}) : send("flow/boss", Note{});
      CHECK(flows.result() == (cancels_again ? "cancelled" : "slept"));
    }
}

TEST_CASE("workflow cancels: a cancel and a signal are kept for an input that is due after keep") {
  Flows flows(
      [](ph::Steps& steps) -> Text {
        const auto slept = co_await steps.sleep("first", 1s);
        const auto note = co_await steps.receive<Note>("note", 1s);
        co_return (slept ? "slept " : "cancelled ") + (note ? note->text : "nothing");
      },
      {.keep = 1h});
  REQUIRE(flows.send("a", "flow/1", Begin{}, {.after = 150min}));
  for (const auto* id : {"flow/1", "flow/never"}) {
    REQUIRE(flows.send("a", id, ph::CancelWorkflow{}));
    REQUIRE(flows.send("a", id, Note{"early"}));
  }
  flows.run_for(151min);
  CHECK(flows.result() == "cancelled early");
  REQUIRE(flows.dead_letters().size() == 2);
  CHECK(flows.dead_letters().front().receiver == "flow/never");
}

TEST_CASE("workflow cancels: a pending cancel ends a run that follows a patch, also with rebuild_workers") {
  for (const bool replays : {false, true}) {
    int charges = 0;
    Flows flows(
        [&](ph::Steps& steps) -> Text {
          if (steps.patched("fee")) co_await charge(steps, charges, {.cancellable = true});
          co_return "done";
        },
        {}, replays);
    REQUIRE(flows.send("a", "flow/1", ph::CancelWorkflow{}));
    flows.run_for(1s);
    CHECK((flows.result() == "done" && charges == 0));
  }
}

TEST_CASE(
    "workflow keep: inputs that were stored while it was kept are repeats, however late they are handled") {
  int charges = 0;
  Flows flows(
      [&](ph::Steps& steps) -> Text {
        co_await charge(steps, charges);
        co_return "done";
      },
      {.keep = 1min});
  flows.begin();
  flows.add_front();
  flows.crash("a");
  for (int i = 0; i < 300; ++i) REQUIRE(flows.send("front", "flow/1", Begin{}));
  flows.run_for(2min);
  flows.restart("a");
  flows.run_for(30s);
  CHECK((charges == 1 && flows.waiting_messages().empty() && flows.stored_entities().empty()));
  CHECK((flows.result() == "done" && charges == 2));
}

TEST_CASE("workflow keep: a message that arrives after keep finds the id free, however late the erasure is") {
  for (const std::string_view way : {"sent", "called", "delayed", "behind repeats", "signal", "cancel"})
    for (const bool has_outage : {false, true}) {
      CAPTURE(way);
      CAPTURE(has_outage);
      int charges = 0;
      Flows flows(
          [&](ph::Steps& steps) -> Text {
            co_await charge(steps, charges);
            const auto note = co_await steps.receive<Note>("note", 1s);
            co_return note ? note->text : note.error().reason == "cancelled" ? "cancelled" : "nothing";
          },
          {.keep = 1min});
      flows.add_front();
      REQUIRE(flows.result() == "nothing");
      if (way == "delayed") REQUIRE(flows.send("a", "flow/1", Begin{2}, {.after = 60'010ms}));
      const auto kept_until = flows.now() + 1min;
      if (has_outage) flows.crash("a");
      for (int i = 0; i < 300 && way == "behind repeats"; ++i)
        REQUIRE(flows.send("front", "flow/1", Begin{}));
      flows.run_for(kept_until - flows.now() + (has_outage ? 1min : 0min) + 10ms);
      if (way == "signal") REQUIRE(flows.send("front", "flow/1", Note{"signal"}));
      if (way == "cancel") REQUIRE(flows.send("front", "flow/1", ph::CancelWorkflow{}));
      const bool is_called = way == "called" || way == "behind repeats";
      if (!is_called && way != "delayed") REQUIRE(flows.send("front", "flow/1", Begin{2}));
      if (has_outage) flows.restart("a");
      if (is_called) CHECK(flows.call("a", "flow/1", Begin{2}, 30s));
      flows.run_for(20s);
      flows.crash("a"), flows.restart("a");
      CHECK(flows.call<std::string>("a", "flow/1", ph::WorkflowResult{}, 30s).value() ==
            (way == "signal"   ? "signal"
             : way == "cancel" ? "cancelled"
                               : "nothing"));
      CHECK((charges == 2 && flows.dead_letters().empty()));
    }
}

TEST_CASE("workflow changes: a patch name has one answer, and a stored journal keeps what it has recorded") {
  const auto with_names = [](const std::string& first, const std::string& second) -> Function {
    return [first, second](ph::Steps& steps) -> Text {
      std::string answers = first.empty() ? "" : steps.patched(first) ? "y" : "n";
      for (int round = 0; round < 2; ++round) {
        co_await steps.receive<Note>("note");
        if (!second.empty()) answers += steps.patched(second) ? "y" : "n";
      }
      co_return answers;
    };
  };
  Flows flows(with_names("", ""));
  const auto note = [&](const char* id) {
    REQUIRE(flows.send("a", id, Note{}));
    flows.run_for(1s);
  };
  flows.begin("flow/before"), flows.begin("flow/recorded");
  flows.deploy(with_names("", "fee"));
  note("flow/recorded");
  flows.deploy(with_names("fee", "fee"));
  flows.begin("flow/after");
  for (const auto* id : {"flow/before", "flow/before", "flow/recorded", "flow/after", "flow/after"}) note(id);
  CHECK(flows.result("flow/before") == "nnn");
  CHECK(flows.result("flow/recorded") == "nyy");
  CHECK(flows.result("flow/after") == "yyy");
}

TEST_CASE("workflow runs: a workflow that waits for its run does not read the store") {
  int charges = 0;
  const auto function = [&](ph::Steps& steps) -> Text {
    co_await charge(steps, charges);
    co_return "done";
  };
  ph::testing::Cluster cluster({.types = types_with(function),
                                .faults = "worker_blocking_min=60s worker_blocking_max=60s",
                                .trace_lines = 100'000});
  cluster.add_node("a");
  REQUIRE(cluster.send("a", "flow/1", Begin{}));
  const auto lines_after = [&](ph::Duration time) {
    cluster.run_for(time);
    std::istringstream trace(cluster.trace(100'000));
    int count = 0;
    for (std::string line; std::getline(trace, line);)
      count += line.find("flow/1") != std::string::npos ? 1 : 0;
    return count;
  };
  const int before = lines_after(10s);
  CHECK((before > 0 && lines_after(30s) == before));
  CHECK(cluster.call("a", "flow/1", Begin{}, 1min));
}

TEST_CASE("workflow keep: only an id that has had a workflow is logged as erased") {
  ph::testing::Cluster cluster(
      {.types = types_with([](ph::Steps&) -> Text { co_return "done"; }, {.keep = 1s}),
       .trace_lines = 100'000});
  cluster.add_node("a");
  const auto is_logged = [&] {
    cluster.run_for(5s);
    return cluster.trace(100'000).find("erased from the store") != std::string::npos;
  };
  CHECK(cluster.call<std::string>("a", "flow/1", ph::WorkflowResult{}).error().code ==
        ph::ErrorCode::no_such_child);
  CHECK(!is_logged());
  REQUIRE(cluster.call("a", "flow/1", Begin{}));
  CHECK(is_logged());
}

}  // namespace testing_kit_workflow_once_test
