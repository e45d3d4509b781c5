// What ends the waits of a workflow: signals, cancels and first_of. And how it is asked and changed.
#include <fstream>
#include <sstream>

#include "tests/sim/testkit/testing_kit_flows.hpp"
#include "tests/support/folders.hpp"

namespace testing_kit_workflow_waits_test {

using namespace testing_kit_flows;

namespace {

Text nap(ph::Steps& steps) {
  const auto slept = co_await steps.sleep("trial", 10s);
  co_return slept ? "charged" : slept.error().reason;
}

Text approve_or_reject(ph::Steps& steps) {
  const auto approval = steps.receive<Note>("approval");
  const auto rejection = steps.receive<Other>("rejection");
  const auto limit = steps.sleep("limit", 10s);
  if (steps.key() == "late") co_await steps.sleep("other work", 5s);
  const auto first = co_await steps.first_of("decision", approval, rejection, limit);
  co_await steps.sleep("afterwards", 1min);
  if (first != 0) co_return std::to_string(first);
  co_return (co_await approval).value().text;
}

Log dead_messages(const Flows& flows) {
  Log names;
  for (const auto& one : flows.dead_letters()) names.push_back(one.message);
  return names;
}

}  // namespace

TEST_CASE("workflow waits: a cancel that was stored in time beats the timer") {
  Flows flows(nap);
  flows.begin();
  flows.add_front();
  flows.crash("a");
  for (int i = 0; i < 300; ++i) REQUIRE(flows.send("front", "flow/1", Note{}));
  REQUIRE(flows.send("front", "flow/1", ph::CancelWorkflow{}));
  flows.run_for(1min);
  flows.restart("a");
  CHECK(flows.result() == "cancelled");
}

TEST_CASE("workflow waits: a sent message that does not fit delays no sleep") {
  Flows flows(nap);
  flows.run_for(1min);
  flows.begin();
  REQUIRE(flows.send("a", "flow/1", Add{}));
  CHECK((flows.result("flow/1", 10s) == "charged" && dead_messages(flows) == Log{"add"}));
}

TEST_CASE("workflow waits: the winner of first_of is used up, also if only its index is read") {
  for (const bool replays : {false, true}) {
    Flows flows(
        [](ph::Steps& steps) -> Text {
          std::string winners;
          for (int round = 0; round < 2; ++round) {
            const auto note = steps.receive<Note>("note");
            const auto limit = steps.sleep("limit", 10s);
            winners += std::to_string(co_await steps.first_of("race", note, limit));
          }
          co_return winners;
        },
        {}, replays);
    flows.begin();
    REQUIRE(flows.send("a", "flow/1", Note{}));
    CHECK(flows.result() == "01");
    flows.run_for(5s);
    CHECK(flows.dead_letters().empty());
  }
}

TEST_CASE("workflow waits: a cancellable call passes each cancel on") {
  Flows flows([](ph::Steps& steps) -> Text {
    if (steps.id() == "flow/1")
      co_return co_await steps.call("child", "flow/2", Begin{}, {.cancellable = true});
    (co_await steps.sleep("work", 1h)).ignore();
    co_return (co_await steps.sleep("undo", 1h)).error();
  });
  flows.begin();
  for (int i = 0; i < 2; ++i) {
    REQUIRE(flows.call("a", "flow/1", ph::CancelWorkflow{}));
    flows.run_for(2s);
  }
  CHECK(flows.result("flow/1", 1s) == "cancelled");
}

TEST_CASE("workflow waits: a message that was stored after the deadline does not delay it") {
  Flows flows(nap);
  flows.begin("flow/1", 5s);
  flows.cut_store();
  flows.run_for(6s);
  flows.heal();
  REQUIRE(flows.send("a", "flow/1", Add{}));
  CHECK(flows.result("flow/1", 10s) == "charged");
}

TEST_CASE("workflow waits: a second cancel counts, also across a replay") {
  Flows flows(
      [](ph::Steps& steps) -> Text {
        (co_await steps.receive<Note>("optional")).ignore();
        co_await steps.call("between", "counter/1", Add{1});
        co_return co_await nap(steps);
      },
      {.idle = 100ms});
  flows.begin();
  for (int i = 0; i < 2; ++i) {
    REQUIRE(flows.call("a", "flow/1", ph::CancelWorkflow{}));
    flows.run_for(2s);
  }
  CHECK(flows.result("flow/1", 1s) == "cancelled");
}

TEST_CASE("workflow waits: a cancellable call cancels the workflow that it has called") {
  Flows flows([](ph::Steps& steps) -> Text {
    if (steps.id() == "flow/2") co_return (co_await steps.sleep("long", 1h)).error();
    co_return co_await steps.call("child", "flow/2", Begin{}, {.cancellable = true});
  });
  flows.begin();
  REQUIRE(flows.call("a", "flow/1", ph::CancelWorkflow{}));
  CHECK((flows.result() == "cancelled" && flows.view().status == Status::cancelled));
  CHECK((flows.result("flow/2") == "cancelled" && flows.dead_letters().empty()));
}

TEST_CASE("workflow waits: a signal that no step takes becomes a dead letter, whenever it comes") {
  for (const auto keep : {0ms, std::chrono::milliseconds(1h)}) {
    Flows flows(nap, {.keep = keep});
    flows.begin();
    REQUIRE(flows.call("a", "flow/1", Note{}));
    REQUIRE(flows.send("a", "flow/never", Other{}));
    flows.run_for(1min);
    CHECK(dead_messages(flows) == Log{"note"});
    REQUIRE(flows.send("a", "flow/1", Other{}));
    flows.run_for(61min);
    CHECK((flows.dead_letters().size() == 3 && flows.stored_entities().empty()));
  }
}

TEST_CASE("workflow waits: first_of yields the first to end, and a receive that loses takes no signal") {
  for (const bool replays : {false, true}) {
    Flows flows(approve_or_reject, {}, replays);
    for (const auto* id : {"flow/yes", "flow/no", "flow/late", "flow/none"}) flows.begin(id, 100ms);
    REQUIRE(flows.call("a", "flow/yes", Note{"yes"}));
    for (const auto* id : {"flow/no", "flow/late"}) {
      REQUIRE(flows.call("a", id, Other{}));
      REQUIRE(flows.call("a", id, Note{"too late"}));
    }
    CHECK(Log{flows.result("flow/yes"), flows.result("flow/no"), flows.result("flow/late"),
              flows.result("flow/none")} == Log{"yes", "1", "1", "2"});
    flows.run_for(5s);
    CHECK(dead_messages(flows) == Log{"note", "note"});
  }
}

TEST_CASE("workflow waits: workflow_result waits for the output, and starts nothing") {
  Flows flows(nap, {.keep = 1min});
  const auto result = [&] { return flows.call<std::string>("a", "flow/1", ph::WorkflowResult{}, 20s); };
  CHECK(result().error().code == ph::ErrorCode::no_such_child);
  REQUIRE(flows.send("a", "flow/1", Begin{}));
  CHECK((result().value() == "charged" && result().value() == "charged"));
  flows.run_for(2min);
  CHECK(result().error().code == ph::ErrorCode::no_such_child);
  flows.run_for(1s);
  CHECK(flows.stored_entities().empty());
}

TEST_CASE("workflow changes: patched is false only where the journal has passed, and older code blocks") {
  const auto code = [](bool is_new) {
    return [is_new](ph::Steps& steps) -> Text {
      co_await steps.receive<Note>("first");
      const bool screens = is_new && steps.patched("screen");
      if (screens) co_await steps.now("screen");
      co_await steps.receive<Other>("second");
      co_return screens ? "screened" : "as before";
    };
  };
  Flows flows(code(false));
  for (const auto* id : {"flow/1", "flow/2"}) flows.begin(id);
  REQUIRE(flows.call("a", "flow/2", Note{}));
  flows.deploy(code(true));
  REQUIRE(flows.call("a", "flow/1", Note{}));
  flows.deploy(code(false));
  REQUIRE(flows.call("a", "flow/1", Other{}));
  CHECK(flows.view().status == Status::blocked);
  flows.deploy(code(true));
  REQUIRE(flows.call("a", "flow/2", Other{}));
  CHECK((flows.result() == "screened" && flows.result("flow/2") == "as before"));
}

TEST_CASE("workflow changes: an export of release 0.3 is replayed against new code, without effects") {
  int ran = 0;
  const auto replay = [&](bool is_patched) {
    std::ifstream exported(folders::source() + "/tests/compat/workflows-0.3.jsonl");
    const auto types = types_with([&ran, is_patched](ph::Steps& steps) -> Text {
      co_await steps.run("pay", [&] { return ++ran; });
      co_await steps.receive<Note>("first");
      if (!is_patched || steps.patched("screen")) co_await steps.run("screen", [&] { ++ran; });
      co_await steps.receive<Note>("second");
      co_return "done";
    });
    return ph::testing::replay_workflows(types, exported).value();
  };
  CHECK((replay(true).replayed == 2 && replay(true).blocked.empty()));
  CHECK(replay(false).blocked ==
        std::map<std::string, std::string>{
            {"flow/2",
             "step 3, receive 'second' of the signal 'note': the function now has run 'screen' there"}});
  CHECK(ran == 0);
  std::istringstream damaged("\n{\"entity\":");
  CHECK(ph::testing::replay_workflows(types_with(nap), damaged).error().message.starts_with("line 2"));
}

TEST_CASE("workflows: the function knows its callers in each replay, and its status shows in the view") {
  Flows flows(
      [](ph::Steps& steps) -> Text {
        steps.set_status("waits for " + steps.caller().user);
        co_await steps.receive<Note>("approval");
        co_await steps.now("replay");
        co_return steps.caller().user + ' ' + steps.signal_caller().user;
      },
      {}, true);
  flows.set_caller({ph::CallerInfo::Kind::token, "web", "ada"});
  flows.begin();
  CHECK(flows.view().status_text == "waits for ada");
  flows.set_caller({ph::CallerInfo::Kind::token, "web", "bob"});
  REQUIRE(flows.send("a", "flow/1", Note{}));
  CHECK(flows.result() == "ada bob");
}

}  // namespace testing_kit_workflow_waits_test
