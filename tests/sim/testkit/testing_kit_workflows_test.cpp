// The steps of a workflow, its signals and its callers.
#include <set>

#include "tests/sim/testkit/testing_kit_flows.hpp"

namespace testing_kit_workflows_test {

using namespace testing_kit_flows;

ph::Flow<int> twice(ph::Steps& steps, int by) {
  co_await steps.call("first", "counter/1", Add{by});
  co_return (co_await steps.call("second", "counter/1", Add{by})).value();
}

Text await_note(ph::Steps& steps) {
  const auto note = co_await steps.receive<Note>("note");
  co_return note ? note->text : ph::Result<std::string>(note.error());
}

TEST_CASE("workflows: each kind of step has one effect and one result, also with a replay after each") {
  for (const bool replays : {false, true}) {
    CAPTURE(replays);
    Log ran;
    int replayed = 0;
    std::set<std::string> drawn;
    Flows flows(
        [&](ph::Steps& steps) -> Text {
          ++replayed;
          const auto began = co_await steps.now("began");
          const auto number = co_await steps.random("number");
          drawn.insert(std::to_string(number) + std::to_string(began.time_since_epoch().count()));
          const auto name =
              co_await steps.run("name", [&](std::string_view key) { return ran.emplace_back(key); });
          const auto refused = co_await steps.run(
              "refused", [&] { return ran.emplace_back(), ph::Result<int>(ph::Error::of("no", "")); });
          steps.send("told", "counter/2", Add{7});
          const auto total = co_await twice(steps, 2);
          const auto negative = co_await steps.call("negative", "counter/1", Add{-1});
          co_await steps.sleep("nap", 1min);
          const auto slept = co_await steps.now("woken") - began;
          const auto late = co_await steps.receive<Note>("note", 10s);
          CHECK((*name == ran.at(0) && slept >= 1min && slept < 61s &&
                 late.error().code == ph::ErrorCode::timeout));
          co_return steps.id() + ' ' + std::to_string(total) + ' ' + refused.error().reason + ' ' +
              negative.error().reason;
        },
        {.idle = 1h}, replays);
    CHECK(flows.result() == "flow/1 4 no negative");
    CHECK(flows.result() == "flow/1 4 no negative");
    CHECK((ran.size() == 2 && drawn.size() == 1 && flows.dead_letters().empty()));
    CHECK(*flows.call("a", "counter/2", Add{}) == 7);
    CHECK((replays ? replayed > 11 : replayed == 1));
    CHECK(flows.view().status == Status::completed);
  }
}

TEST_CASE("workflows: steps overlap, and the function waits for every open run") {
  Log ran;
  Flows flows([&](ph::Steps& steps) -> Text {
    const auto began = co_await steps.now("began");
    std::vector<ph::Step<ph::Result<void>>> naps;
    naps.reserve(3);
    for (int i = 0; i < 3; ++i) naps.push_back(steps.sleep("nap", 10s));
    const std::string local(100, 'x');
    const auto slow = steps.run("slow", [&] {
      ran.push_back(local);
      if (ran.size() < 3) throw std::runtime_error("not yet");
    });
    co_await steps.run("quick", [] {});
    CHECK(ran.size() == 3);
    for (const auto& nap : naps) co_await nap;
    co_return std::to_string((co_await steps.now("ended") - began) / 1s);
  });
  CHECK(flows.result() == "10");
}

TEST_CASE("workflows: signals are taken in order, early ones are kept, and an abandoned receive takes none") {
  Flows flows([](ph::Steps& steps) -> Text {
    { const auto unused = steps.receive<Other>("abandoned"); }
    std::string all;
    for (int i = 0; i < 3; ++i) all += *co_await await_note(steps);
    co_await steps.receive<Other>("other");
    co_return all;
  });
  REQUIRE(flows.call("a", "flow/1", Note{"a"}));
  CHECK(flows.view().status == Status::pending);
  REQUIRE(flows.send("a", "flow/1", Note{"b"}));
  flows.begin();
  CHECK(flows.view().step == "note");
  REQUIRE(flows.send("a", "flow/1", Other{}));
  REQUIRE(flows.send("a", "flow/1", Note{"c"}));
  CHECK(flows.result() == "abc");
  CHECK(flows.call("a", "flow/1", Note{}).error().reason == "ended");
  REQUIRE(flows.send("a", "flow/1", Note{}));
  flows.run_for(1s);
  CHECK((flows.waiting_messages().empty() && flows.dead_letters().back().error.ends_with("has ended")));
}

TEST_CASE("workflows: a cancel ends the open or next wait, after an open call") {
  Flows flows([](ph::Steps& steps) -> Text {
    if (steps.id() == "flow/2") co_return co_await await_note(steps);
    const auto child = co_await steps.call("child", "flow/2", Begin{});
    const auto first = co_await steps.sleep("first", 1h);
    const auto undo = co_await steps.sleep("undo", 10s);
    co_return ph::Error::of(child.error().reason + ' ' + first.error().reason + (undo ? " undone" : ""), "");
  });
  CHECK(flows.call("a", "flow/1", ph::CancelWorkflow{}).error().code == ph::ErrorCode::no_such_child);
  flows.begin();
  REQUIRE(flows.call("a", "flow/1", ph::CancelWorkflow{}));
  flows.run_for(10s);
  CHECK(flows.view().step == "child");
  REQUIRE(flows.call("a", "flow/2", ph::CancelWorkflow{}));
  CHECK(flows.result() == "cancelled cancelled undone");
  CHECK(flows.view().status == Status::cancelled);
}

TEST_CASE("workflows: a cancel is not used up by a step that the function never awaits") {
  Flows flows([](ph::Steps& steps) -> Text {
    {
      const auto optional = steps.receive<Note>("note");
      co_await steps.call("child", "counter/1", Add{1});
    }
    const auto slept = co_await steps.sleep("nap", 1h);
    co_return slept ? "slept" : slept.error().reason;
  });
  REQUIRE(flows.send("a", "flow/1", ph::CancelWorkflow{}));
  CHECK(flows.result() == "cancelled");
}

TEST_CASE("workflows: the time at which a signal was stored decides whether it came before the timeout") {
  const Function wait = [](ph::Steps& steps) -> Text {
    const auto note = co_await steps.receive<Note>("note", 10s);
    co_return note ? note->text : ph::Result<std::string>(note.error());
  };
  for (const auto sent_after : {1s, 15s}) {
    Flows flows(wait);
    flows.begin();
    REQUIRE(flows.send("a", "flow/1", Add{}));  // it has no handler, and holds the inbox for 31 s
    flows.run_for(sent_after);
    REQUIRE(flows.send("a", "flow/1", Other{}));
    REQUIRE(flows.send("a", "flow/1", Note{"in time"}));
    CHECK(flows.result() == (sent_after < 10s ? "in time" : "timeout"));
    const auto again = flows.call("a", "flow/1", Begin{});
    CHECK((again || again.error().code == ph::ErrorCode::invalid));  // no code that a client would retry
  }
}

TEST_CASE("workflows: an id is used once until `keep` has passed, and a late answer is dropped") {
  int runs = 0;
  Flows flows(
      [&](ph::Steps& steps) -> Text {
        if (steps.id() != "flow/1") co_return co_await await_note(steps);
        const auto run = (co_await steps.run("count", [&] { return ++runs; })).value();
        const auto child = steps.call("child", "flow/child" + std::to_string(run), Begin{});
        if (run == 1) co_return "first";
        co_return co_await child;
      },
      {.keep = 1min});
  CHECK(flows.result() == "first");
  CHECK(flows.call("a", "flow/1", Begin{2}).error().reason == "key_reused");
  REQUIRE(flows.send("a", "flow/1", Begin{2}));
  REQUIRE(flows.send("a", "flow/1", Begin{}, {.after = 2min}));
  flows.run_for(70s);
  CHECK(flows.dead_letters().at(0).error.find("key_reused") != std::string::npos);
  CHECK(flows.stored_entities() == Log{"flow/child1"});
  flows.run_for(1min);
  REQUIRE(flows.call("a", "flow/child1", Note{"late"}));
  flows.run_for(2s);
  REQUIRE(flows.call("a", "flow/child2", Note{"second"}));
  CHECK(flows.result() == "second");
}

TEST_CASE("workflows: an ended one is dormant at once, and the `keep` of the running program erases it") {
  const Function done = [](ph::Steps& /*steps*/) -> Text { co_return "done"; };
  Flows flows(done, {.keep = 10s});
  CHECK(flows.result() == "done");
  flows.run_for(100ms);
  CHECK(flows.runs_on("flow/1").empty());
  flows.deploy(done, {.keep = 1min});
  flows.run_for(30s);
  CHECK(flows.stored_entities().size() == 1);
  CHECK(flows.result("flow/2") == "done");
  flows.run_for(100ms);
  CHECK_FALSE(flows.run_until([&] { return !flows.runs_on("flow/2").empty(); }, 70s));
  CHECK(flows.stored_entities().empty());
}

TEST_CASE("workflows: a waiting one is dormant, and its callers follow it without delaying a move") {
  Flows flows(await_note);
  for (const auto* node : {"b", "c"}) flows.add_node(node);
  flows.add_client("client");
  REQUIRE(flows.settle());
  std::vector<ph::testing::Pending<std::string>> calls;
  for (int i = 0; i < 12; ++i) {
    const auto id = "flow/" + std::to_string(i);
    CHECK(flows.result(id, 100ms) == "timeout");
  }
  flows.run_for(20s);
  CHECK(flows.list("a").empty());
  calls.reserve(24);
  for (int i = 0; i < 24; ++i)
    calls.push_back(flows.begin_call(i % 2 == 0 ? "a" : "client", "flow/" + std::to_string(i / 2), Begin{},
                                     {.timeout = 5min, .idempotency_key = i % 3 == 0 ? "key" : ""}));
  flows.run_for(20s);
  REQUIRE_FALSE(flows.children_on("b").empty());
  const auto before = flows.now();
  REQUIRE(flows.leave("b"));
  CHECK(flows.now() - before < 2s);
  flows.run_for(2s);
  flows.crash("c");
  flows.run_for(10s);
  for (int i = 0; i < 12; ++i) REQUIRE(flows.send("a", "flow/" + std::to_string(i), Note{"done"}));
  flows.run_for(10s);
  for (const auto& call : calls) CHECK(call.result().value() == "done");
  CHECK(flows.check());
}

TEST_CASE("workflows: a run that its node dies with runs again with the same key, though nobody calls") {
  Log keys;
  Flows flows([&](ph::Steps& steps) -> Text {
    co_return co_await steps.run("pay", [&](std::string_view key) { return keys.emplace_back(key); });
  });
  REQUIRE(flows.send("a", "flow/1", Begin{}));
  REQUIRE(flows.run_until([&] { return !keys.empty(); }, 5s));
  flows.crash("a");
  flows.restart("a");
  flows.run_for(15s);
  CHECK(keys == Log(2, keys.at(0)));
  CHECK(flows.view().status == Status::completed);
}

TEST_CASE("workflows: an erase tells whoever waits, and does not start it again") {
  Flows flows([](ph::Steps& steps) -> Text {
    if (steps.id() == "flow/2") co_return co_await await_note(steps);
    co_return co_await steps.call("child", "flow/2", Begin{});
  });
  const auto caller = flows.begin_call("a", "flow/2", Begin{}, 1min);
  flows.begin();
  REQUIRE(flows.erase("a", {"flow/2"}));
  CHECK(flows.result() == "erased");
  CHECK(caller.result().error().reason == "erased");
  CHECK(flows.stored_entities() == Log{"flow/1"});
  CHECK(flows.call<void>("a", "flow/1", ph::SendAnswer{}).error().code == ph::ErrorCode::refused);
  CHECK(flows.send("a", "flow/1", ph::SendAnswer{}).error().code == ph::ErrorCode::refused);
  const auto started =
      flows.start("a", {{.id = "child", .type = "flow", .max_restarts = 0, .durable = true}});
  CHECK(started->error().message.find("a workflow cannot be started as a child") != std::string::npos);
}

TEST_CASE("workflows: more runs than the pool takes all end") {
  int ran = 0;
  Flows flows(
      [&](ph::Steps& steps) -> Text {
        std::vector<ph::Step<ph::Result<void>>> all;
        const auto count = [&ran] { ++ran; };
        all.reserve(20);
        for (int i = 0; i < 20; ++i) all.push_back(steps.run("one", count));
        CHECK((co_await ph::when_all(std::move(all))).size() == 20);
        co_return "done";
      },
      {}, false, "blocking_threads = 1\nblocking_queue = 2\nsend_attempts = 1");
  CHECK((flows.result() == "done" && ran == 20));
}

}  // namespace testing_kit_workflows_test
