// What blocks a workflow, what brings it back, and versions.
#include "tests/sim/testkit/testing_kit_flows.hpp"

namespace testing_kit_blocked_workflows_test {

using namespace testing_kit_flows;

/// Runs the steps that `script` names, where "?" and "!" receive, "." sleeps, and "#" is "a" with another
/// type.
Function script(Log& ran, std::string names) {
  return [&ran, names = std::move(names)](ph::Steps& steps) -> Text {
    for (const char letter : names) {
      const std::string name(1, letter == '#' || letter == '.' ? 'a' : letter);
      if (letter == '?')
        co_await steps.receive<Note>("wait");
      else if (letter == '!')
        co_await steps.receive<Other>("wait");
      else if (letter == '.')
        co_await steps.sleep(name, 1s);
      else if (letter == '#')
        co_await steps.run(name, [] { return 1; });
      else
        co_await steps.run(name, [&] { return ran.emplace_back(name); });
    }
    co_return "done";
  };
}

TEST_CASE("blocked workflows: changed code repeats and skips nothing, and a rollback continues") {
  for (const auto& [changed, why] : std::vector<std::pair<std::string, std::string>>{
           {"xab?c", "step 1, run 'a': the function now has run 'x' there"},
           {"ba?c", "step 1, run 'a': the function now has run 'b' there"},
           {"a?c", "step 2, run 'b': the function now has receive 'wait'"},
           {".b?c", "the function now has sleep 'a'"},
           {"ab!c", "of the signal 'other' there"},
           {"ab", "step 3, receive 'wait' of the signal 'note': the journal has it"},
           {"#b?c", "step 1, run 'a': its stored result does not fit"}}) {
    CAPTURE(changed);
    Log ran;
    Flows flows(script(ran, "ab?c"));
    flows.begin();
    flows.deploy(script(ran, changed));
    REQUIRE(flows.send("a", "flow/1", Note{}));
    flows.run_for(3min);
    CHECK((flows.view().status == Status::blocked && flows.shows(why)));
    CHECK(ran == Log{"a", "b"});
    flows.deploy(script(ran, "ab?cd"));
    flows.run_for(70s);
    CHECK(flows.view().status == Status::completed);
    CHECK(ran == Log{"a", "b", "c", "d"});
  }
}

TEST_CASE("blocked workflows: an ignored cancel blocks the next step, until the function checks it") {
  const auto trial = [](const std::string& way) -> Function {
    return [way](ph::Steps& steps) -> Text {
      {
        const auto slept = co_await steps.sleep("trial", 720h);
        if (way == "ignore") slept.ignore();
        if (way == "check" && !slept) co_return "cancelled";
      }
      co_return std::to_string((co_await steps.call("charge", "counter/1", Add{9})).value());
    };
  };
  for (const auto& [cure, result] : {std::pair("check", "cancelled"), std::pair("ignore", "9")}) {
    CAPTURE(cure);
    Flows flows(trial("discard"));
    flows.begin();
    REQUIRE(flows.call("a", "flow/1", ph::CancelWorkflow{}));
    flows.run_for(10min);
    CHECK((flows.view().status == Status::blocked && flows.shows("ignore()")));
    CHECK(flows.call("a", "counter/1", Add{}).value() == 0);
    flows.deploy(trial(cure));
    flows.run_for(10min);
    CHECK(flows.result() == result);
  }
}

TEST_CASE("blocked workflows: the index of first_of does not count as reading its winner's cancel") {
  Flows flows([](ph::Steps& steps) -> Text {
    const auto month = steps.sleep("month", 720h);
    const auto notice = steps.receive<Note>("notice");
    if (co_await steps.first_of("next", month, notice) == 1) co_return "ended";
    co_return std::to_string((co_await steps.call("charge", "counter/1", Add{9})).value());
  });
  flows.begin();
  REQUIRE(flows.call("a", "flow/1", ph::CancelWorkflow{}));
  flows.run_for(10min);
  CHECK(flows.view().status == Status::blocked);
  CHECK(flows.call("a", "counter/1", Add{}).value() == 0);
}

TEST_CASE("blocked workflows: a cancel that one step has shown, or another ignored failure, blocks nothing") {
  Flows flows([](ph::Steps& steps) -> Text {
    static_cast<void>(co_await steps.call("refund", "counter/1", Add{-1}));
    const auto first = steps.sleep("first", 720h);
    const auto second = steps.sleep("second", 720h);
    static_cast<void>(co_await first);
    if (co_await second) co_return "not cancelled";
    co_return std::to_string((co_await steps.call("undo", "counter/1", Add{1})).value());
  });
  flows.begin();
  REQUIRE(flows.call("a", "flow/1", ph::CancelWorkflow{}));
  CHECK(flows.result() == "1");
}

TEST_CASE("blocked workflows: steps of one name differ by their receivers") {
  const auto reserve = [](const Log& ids) -> Function {
    return [ids](ph::Steps& steps) -> Text {
      for (const auto& id : ids) {
        co_await steps.call("reserve", id, Add{1});
        co_await steps.receive<Note>("wait");
      }
      co_return "done";
    };
  };
  Flows flows(reserve({"counter/1", "counter/2"}));
  flows.begin();
  flows.deploy(reserve({"counter/2", "counter/1"}));
  REQUIRE(flows.send("a", "flow/1", Note{}));
  flows.run_for(1min);
  CHECK(flows.shows("call 'reserve' to 'counter/1': the function now has call 'reserve' to 'counter/2'"));
  CHECK(*flows.call("a", "counter/1", Add{}) == 1);
}

TEST_CASE("blocked workflows: a run that keeps throwing is reported, and tries again each minute") {
  Log keys;
  bool works = false;
  Flows flows([&](ph::Steps& steps) -> Text {
    co_return co_await steps.run("pay", [&](std::string_view key) {
      keys.emplace_back(key);
      return works ? std::string("paid") : throw std::runtime_error("the bank is closed");
    });
  });
  flows.begin("flow/1", 10min);
  CHECK((keys.size() == 15 && flows.view().status == Status::blocked && flows.view().step == "pay"));
  CHECK(flows.shows("it has failed 15 times, and is tried again each minute: the bank is closed"));
  REQUIRE(flows.restart_child("a", "flow/1"));
  flows.run_for(1s);
  CHECK(keys.size() == 16);
  works = true;
  flows.run_for(1min);
  CHECK(flows.view().status == Status::completed);
  CHECK(keys == Log(17, keys.at(0)));
}

TEST_CASE("blocked workflows: an exception undoes no wait, and a destructor makes no step") {
  struct Guard {
    ph::Steps& steps;
    ~Guard() { steps.send("undo", "counter/1", Add{1}); }
  };
  bool throws = true;
  Flows flows([&](ph::Steps& steps) -> Text {
    const Guard guard{steps};
    const auto note = steps.receive<Note>("note");
    if (throws) throw std::runtime_error("a bug");
    co_return (co_await note).value().text;
  });
  flows.begin("flow/1", 3min);
  CHECK(flows.shows("its function has thrown after the step 'note': a bug"));
  throws = false;
  REQUIRE(flows.call("a", "flow/1", ph::RetryWorkflow{}));
  flows.run_for(1min);
  CHECK((flows.list("a").empty() && *flows.call("a", "counter/1", Add{}) == 0));
  REQUIRE(flows.call("a", "flow/1", Note{"fixed"}));
  CHECK(flows.result() == "fixed");
}

TEST_CASE("blocked workflows: a release that throws during the replay needs only a rollback") {
  Log ran;
  Flows flows(script(ran, "a?b"));
  flows.begin();
  flows.deploy([](ph::Steps&) -> Text { throw std::runtime_error("a bug"); });
  REQUIRE(flows.send("a", "flow/1", Note{}));
  flows.run_for(1min);
  REQUIRE(flows.view().status == Status::blocked);
  flows.deploy(script(ran, "a?b"));
  flows.run_for(70s);
  CHECK((flows.view().status == Status::completed && ran == Log{"a", "b"}));
}

TEST_CASE("workflows: a call to an invalid id ends with an error, also in a replay") {
  for (const std::string& id : Log{"counter/green tea", "counter/\xff", std::string(2'000, 'x'), ""}) {
    Flows flows(
        [&id](ph::Steps& steps) -> Text {
          const auto added = co_await steps.call("add", id, Add{1});
          co_await steps.now("undo");
          co_return std::string(to_string(added.error().code));
        },
        {}, true);
    CHECK(flows.result() == "invalid");
  }
}

namespace newer {
struct Begin {
  using ph_answer = std::string;
  int number = 0;
  std::string coupon{};
  PROCESSHUB_FIELDS(number, coupon)
};
struct Echo {
  Text run(ph::Steps& /*steps*/, Begin input) const { co_return input.coupon; }
};
}  // namespace newer

TEST_CASE("workflow versions: a retry joins, though an older node has skipped a field of its input") {
  Flows flows([](ph::Steps&) -> Text { co_return "old"; });
  REQUIRE(flows.send("a", "flow/1", newer::Begin{1, "x"}));
  flows.run_for(10s);
  flows.restart("a", ph::WorkerTypes().workflow<newer::Echo>("flow", {}));
  REQUIRE(flows.settle());
  CHECK(flows.call("a", "flow/1", newer::Begin{1, "x"}).value() == "old");
  CHECK(flows.call("a", "flow/1", newer::Begin{2, "x"}).error().reason == "key_reused");
  CHECK(flows.call("a", "flow/2", newer::Begin{1, "x"}).value() == "x");
  CHECK(flows.call("a", "flow/2", newer::Begin{1, "y"}).error().reason == "key_reused");
}

ph::Flow<> tick(ph::Steps& steps) { co_await steps.now("tick"); }

TEST_CASE("blocked workflows: each mistake is named") {
  const std::vector<std::pair<Function, std::string>> mistakes{
      {[](ph::Steps& steps) -> Text {
         for (;;) co_await tick(steps);
       },
       "step 10001, now 'tick': a workflow has at most 10,000 steps"},
      {[](ph::Steps& steps) -> Text {
         const auto unawaited = steps.run("lost", [] { FAIL("its captures are gone"); });
         co_return "";
       },
       "run 'lost': its Step was destroyed before it was awaited"},
      {[](ph::Steps& steps) -> Text { co_return std::to_string((co_await steps.receive<Add>("add"))->by); },
       "the signal 'add' is not listed"},
      {[](ph::Steps& steps) -> Text {
         steps.send("send", "no id", Begin{});
         co_return "";
       },
       "send: the receiver's id"},
      {[](ph::Steps& steps) -> Text { co_return co_await steps.run("", [] { return std::string(); }); },
       "the name of a step"},
      {[](ph::Steps& steps) -> Text {
         co_return co_await steps.run("large", [] { return std::string(2 << 20, 'x'); });
       },
       "run 'large': its result cannot be stored"},
      {[](ph::Steps&) -> Text { co_return std::string(2 << 20, 'x'); }, "its result cannot be stored"},
      {[](ph::Steps& steps) -> Text {
         co_await steps.run("outer", [&] { steps.send("inner", "counter/1", Add{}); });
         co_return "";
       },
       "the function of a run cannot create steps"}};
  for (const auto& [function, why] : mistakes) {
    const auto& expected = why;
    CAPTURE(expected);
    Flows flows(function);
    flows.begin("flow/1", 1min);
    CHECK(flows.view().status == Status::blocked);
    CHECK(flows.shows(why));
    CHECK((flows.waiting_messages().empty() && flows.check()));
  }
}

TEST_CASE("workflow versions: a new one takes the lowest of the members, and older code leaves it alone") {
  const Function versioned = [](ph::Steps& steps) -> Text {
    if (steps.version() >= 2) co_await steps.now("inserted");
    co_await steps.receive<Note>("wait");
    co_return std::to_string(steps.version());
  };
  Flows flows(versioned);
  flows.add_node("b", {}, types_with(versioned, {.version = 2}));
  REQUIRE(flows.settle());
  for (int i = 2; i < 10; ++i) flows.begin("flow/" + std::to_string(i));
  flows.deploy(versioned, {.version = 2});
  flows.begin();
  for (int i = 2; i < 10; ++i) {
    REQUIRE(flows.send("a", "flow/" + std::to_string(i), Note{}));
    CHECK(flows.result("flow/" + std::to_string(i)) == "1");
  }
  REQUIRE(flows.leave("b"));
  flows.deploy(versioned);
  REQUIRE(flows.call("a", "flow/1", Note{}, 20s));
  CHECK(flows.shows("it has version 2, and this node's code has version 1"));
  flows.deploy(versioned, {.version = 2});
  CHECK(flows.result() == "2");
}

}  // namespace testing_kit_blocked_workflows_test
