// The small functions that a first program needs: keys, delays, when_all, topics and queries by metadata.
#include <doctest/doctest.h>

#include <functional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_conveniences_test {

namespace ph = processhub;
using namespace std::chrono_literals;
using Text = ph::Task<std::string>;

// clang-format off
struct Run  { using ph_answer = std::string; PROCESSHUB_FIELDS() };
struct Note { using ph_answer = std::string; std::string text{}; PROCESSHUB_FIELDS(text) };
// clang-format on

struct Scripted : ph::Worker {
  using Script = std::function<Text(ph::WorkerContext&)>;
  explicit Scripted(Script given) : script(std::move(given)) {}
  static void handlers(ph::Handlers<Scripted>& h) { h.on<&Scripted::run>().on<&Scripted::note>(); }
  std::string& state() { return notes; }
  Text run(const Run& /*unused*/) { return script(ctx()); }
  std::string note(const Note& m) { return ctx().key() + (notes += m.text); }
  Script script;
  std::string notes{};
};

struct Stage : ph::testing::Cluster {
  explicit Stage(const Scripted::Script& script) : Cluster({.types = types_with(script)}) {
    add_nodes({"a", "b"});
    REQUIRE(settle());
  }
  static ph::WorkerTypes types_with(const Scripted::Script& script) {
    const auto make = [script] { return std::make_unique<Scripted>(script); };
    return ph::WorkerTypes()
        .entity<Scripted>("plain", {.durable = false}, make)
        .entity<Scripted>("kept", {.durable = true}, make);
  }
  std::string run(const std::string& id = "plain/1") {
    const auto answer = call("a", id, Run{}, 1min);
    return answer ? *answer : answer.error().message;
  }
};

ph::Task<int> after_seconds(ph::WorkerContext& ctx, int seconds, int& ended) {
  co_await ctx.sleep(seconds * 1s);
  ++ended;
  if (seconds == 1) throw std::runtime_error("one");
  co_return seconds;
}

ph::Task<> nothing() { co_return; }

TEST_CASE("when_all: calls, tasks and operations run at once, and yield their results in order") {
  Stage stage([](ph::WorkerContext& ctx) -> Text {
    std::vector<ph::Asked<std::string>> calls;
    for (const auto* id : {"plain/x", "nobody", "plain/y/z"}) {
      const Note note{"."};
      calls.push_back(ctx.call(id, note));
    }
    std::string out;
    const auto answers = co_await ph::when_all(calls);
    for (const auto& answer : answers) out += answer ? *answer : "!";
    int ended = 0;
    const auto began = ctx.now();
    const auto [slow, none, quick, blocked] =
        co_await ph::when_all(after_seconds(ctx, 9, ended), nothing(), after_seconds(ctx, 4, ended),
                              ctx.blocking([] { return 3; }));
    CHECK((co_await ph::when_all(std::vector<ph::Task<>>())).empty());
    co_return out + std::to_string(slow * 100 + quick * 10 + *blocked) + ' ' +
        std::to_string((ctx.now() - began) / 1s);
  });
  CHECK(stage.run() == "x.!y/z.943 9");
}

TEST_CASE("when_all: an exception waits for the other tasks") {
  Stage stage([](ph::WorkerContext& ctx) -> Text {
    int ended = 0;
    std::vector<ph::Task<int>> tasks;
    for (const int seconds : {2, 1, 5}) tasks.push_back(after_seconds(ctx, seconds, ended));
    try {
      co_await ph::when_all(std::move(tasks));
    } catch (const std::runtime_error& error) {
      co_return error.what() + std::to_string(ended);
    }
    co_return "nothing was thrown";
  });
  CHECK(stage.run() == "one3");
}

ph::Task<int> count_down(ph::WorkerContext& ctx, int depth) {  // NOLINT(misc-no-recursion)
  if (depth == 0) co_return 0;
  if (depth % 100 == 0) co_await ctx.sleep(1ms);
  co_return 1 + co_await count_down(ctx, depth - 1);
}

TEST_CASE("a long loop over tasks that never suspend needs no stack, and tasks may nest deeply") {
  Stage stage([](ph::WorkerContext& ctx) -> Text {
    for (int i = 0; i < 500'000; ++i) co_await nothing();
    co_return std::to_string(co_await count_down(ctx, 299));
  });
  CHECK(stage.run() == "299");
}

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wreturn-type"
ph::Task<ph::Result<void>> forgets_its_return(ph::WorkerContext& ctx) { co_await ctx.sleep(1ms); }
#pragma GCC diagnostic pop

TEST_CASE("a task that ends without co_return is a crash that says so") {
  Stage stage([](ph::WorkerContext& ctx) -> Text {
    (co_await forgets_its_return(ctx)).value();
    co_return "it has gone on";
  });
  CHECK(stage.run().find("without co_return") != std::string::npos);
  CHECK_THROWS_WITH(ph::Result<void>(ph::Error::of("no", "why")).value(), doctest::Contains("why"));
}

TEST_CASE("a reminder can be set with a delay") {
  Stage stage([](ph::WorkerContext& ctx) -> Text {
    ctx.remind("soon", 90s, Note{"+"});
    ctx.remind("never", std::chrono::milliseconds::max(), Note{"-"});
    co_return "";
  });
  stage.run("kept/1");
  for (const auto* notes : {"1", "1+"}) {
    stage.run_for(1min);
    CHECK(*stage.call("a", "kept/1", Note{}) == notes);
  }
}

TEST_CASE("a reminder cannot have the private name of a running one") {
  Stage stage([](ph::WorkerContext& ctx) -> Text {
    CHECK_THROWS_AS(ctx.remind("ph.running/5/x", 1s, Note{"-"}), std::invalid_argument);
    ctx.remind("ph.running", 1s, Note{"+"});
    co_return "";
  });
  stage.run("kept/1");
  stage.run_for(1min);
  CHECK(*stage.call("a", "kept/1", Note{}) == "1+");
}

TEST_CASE("any text can be escaped as a key") {
  CHECK(ph::escape_key("Ann Lee/é%*") == "Ann%20Lee%2Fé%25%2A");
  CHECK(ph::escape_key("ann+x@example.org") == "ann+x@example.org");
  CHECK(ph::unescape_key("%4%zz%") == "%4%zz%");
  Stage stage({});
  std::mt19937 random(1);  // NOLINT: the same cases in each run
  for (std::size_t i = 0; i < 300; ++i) {
    std::string text(i % 7, ' ');
    for (auto& c : text) c = i % 2 == 0 ? static_cast<char>(random()) : "%25 /"[random() % 5];
    const auto key = stage.call("a", "kept/" + ph::escape_key(text), Note{});
    CHECK(ph::unescape_key(key.value()) == text);
  }
}

TEST_CASE("a test publishes to workers, and subscribes to what they publish") {
  Stage stage([](ph::WorkerContext& ctx) -> Text {
    ctx.subscribe("in.*");
    ctx.publish("out.1", Note{"hello"});
    co_return "";
  });
  const auto heard = stage.subscribe("b", "out.>").value();
  REQUIRE(stage.start("a", {{.id = "child", .type = "plain"}}));
  stage.run("child");
  stage.run_for(1s);
  REQUIRE(stage.publish("b", "in.1", Note{"+"}, {.reliable = true}));
  stage.run_for(1s);
  CHECK(*stage.call("a", "child", Note{}) == "child+");
  REQUIRE(heard.messages().size() == 1);
  CHECK(heard.messages()[0].as<Note>().value().text == "hello");
  CHECK((!stage.publish("a", "in.*", Note{}) && !stage.subscribe("a", "in..")));
}

TEST_CASE("a worker finds children by their present metadata") {
  Stage stage([](ph::WorkerContext& ctx) -> Text {
    std::string ids;
    for (const auto& child : ctx.by_metadata({{"team", "a"}, {"tier", "1"}})) ids += child.spec.id;
    co_return ids;
  });
  for (const auto* id : {"x", "y", "z"})
    REQUIRE(stage.start(
        "a", {{.id = id, .type = "plain", .metadata = {{"team", "a"}, {"tier", "1"}, {"id", id}}}}));
  REQUIRE(stage.update_metadata("a", "y", {{"team", "a"}}));
  REQUIRE(stage.settle());
  CHECK(stage.run() == "xz");
}

TEST_CASE("Executor::process is the same as hosted") {
  Stage stage({});
  REQUIRE(stage.start("a", {{.id = "x", .type = "plain", .executor = ph::Executor::process}}));
  const auto spec = stage.lookup("a", "x").value().spec;
  CHECK((spec.hosted && spec.executor == ph::Executor::pooled &&
         to_string(ph::Executor::process) == "process"));
}

}  // namespace testing_kit_conveniences_test
