// A planned move fails no call, whatever the worker's coroutines are doing.
#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_planned_moves_test {
namespace {

namespace ph = processhub;
using namespace std::chrono_literals;

// clang-format off
struct Halves { PROCESSHUB_FIELDS() };
struct Count  { PROCESSHUB_FIELDS() };
struct Relay  { std::string to{}; std::string then{};  PROCESSHUB_FIELDS(to, then) };
struct Echo   { std::string_view text{};               PROCESSHUB_FIELDS(text) };
struct Quote  { std::string text{};                    PROCESSHUB_FIELDS(text) };
// clang-format on

struct Busy : ph::Worker {
  static void handlers(ph::Handlers<Busy>& h) {
    h.on<&Busy::halves>().on<&Busy::count>().on<&Busy::relay>().on<&Busy::echo>();
    h.on<&Busy::quote>();
  }
  int& state() { return steps; }
  void on_start(ph::StartReason /*why*/) override { spawn(idle()); }
  ph::Task<> idle() {
    for (;;) co_await ctx().sleep(1min);
  }
  ph::Task<int> halves(const Halves& /*m*/) {
    ++steps;
    co_await ctx().sleep(2s);
    co_return ++steps;
  }
  int count(const Count& /*m*/) const { return steps; }
  /// Calls `to`, which calls `then`.
  ph::Task<ph::Result<int>> relay(const Relay& m) {
    if (m.to.empty()) co_return ++steps;
    co_await ctx().sleep(300ms);
    const Relay next{m.then, {}};
    co_return co_await ctx().call<int>(m.to, next, 10s);
  }
  ph::Task<std::string> echo(const Echo& m) {
    co_await ctx().sleep(1s);
    co_return std::string(m.text);
  }
  ph::Task<std::string> quote(const Quote& m) {
    const std::string other(m.text.size(), '-');
    const auto first = co_await ctx().call<std::string_view>("y", Echo{m.text});
    co_await ctx().call<std::string_view>("y", Echo{other});
    co_return std::string(first.value());
  }
  int steps = 0;
};

/// The child "x" runs on a, and "y" on b.
struct Pair {
  explicit Pair(bool durable) {
    cluster.add_nodes({"a", "b"});
    REQUIRE(cluster.settle());
    REQUIRE(
        cluster.ensure("a", {{.id = "x", .type = "busy", .durable = durable}, {.id = "y", .type = "busy"}}));
    REQUIRE(cluster.migrate("a", "x", "a"));
    REQUIRE(cluster.migrate("a", "y", "b"));
  }
  int count() { return cluster.call<int>("b", "x", Count{}).value(); }
  ph::testing::Cluster cluster{{.types = ph::WorkerTypes{}.add<Busy>("busy"),
                                .config = ph::HubConfig::from_text("migration = hot_swap\n").value()}};
};

}  // namespace

TEST_CASE("planned moves: a suspended handler is awaited, and an endless loop from on_start is not") {
  for (const bool durable : {false, true}) {
    CAPTURE(durable);
    Pair pair(durable);
    const auto call = pair.cluster.begin_call<int>("b", "x", Halves{}, 20s);
    pair.cluster.run_for(100ms);
    CHECK(pair.cluster.leave("a"));
    CHECK(pair.count() == 2);
    CHECK(call.result().value() == 2);
  }
}

TEST_CASE("planned moves: a worker in a cycle of calls comes to rest, and keeps its state") {
  for (const bool durable : {false, true}) {
    CAPTURE(durable);
    Pair pair(durable);
    ph::testing::Pending<bool> left;
    std::vector<ph::testing::Pending<int>> calls;
    for (int i = 0; i < 60; ++i) {
      if (i == 5) left = pair.cluster.begin_leave("a");
      calls.push_back(pair.cluster.begin_call<int>("b", "x", Relay{"y", "x"}, 20s));
      pair.cluster.run_for(200ms);
    }
    pair.cluster.run_for(20s);
    CHECK(left.result().ok());
    for (const auto& call : calls) CHECK_MESSAGE(call.result().ok(), call.result().error().message);
    CHECK(pair.count() == 60);
  }
}

TEST_CASE("coroutines: a string_view in a message is valid until the handler ends") {
  Pair pair(false);
  const std::string first(100, 'a');
  const std::string second(100, 'b');
  const auto one = pair.cluster.begin_call<std::string>("b", "x", Echo{first});
  pair.cluster.run_for(100ms);
  CHECK(pair.cluster.call<std::string>("b", "x", Echo{second}).value() == second);
  CHECK(one.result().value() == first);
}

TEST_CASE("calls: a string_view in an answer is valid as long as its Result") {
  Pair pair(false);
  const std::string first(100, 'a');
  const std::string second(100, 'b');
  CHECK(pair.cluster.call<std::string>("b", "x", Quote{first}).value() == first);
  const auto one = pair.cluster.call<std::string_view>("b", "x", Echo{first});
  const auto other = pair.cluster.call<std::string_view>("b", "x", Echo{second});
  CHECK(other.value() == second);
  CHECK(one.value() == first);
}

TEST_CASE("planned moves: nodes that all leave at once do not wait for calls that nobody can answer") {
  Pair pair(true);
  const auto a = pair.cluster.begin_leave("a");
  const auto b = pair.cluster.begin_leave("b");
  const auto call = pair.cluster.begin_call<int>("b", "x", Count{}, 1min);
  pair.cluster.run_for(5s);
  CHECK((a.ready() && b.ready() && call.ready()));
}

}  // namespace testing_kit_planned_moves_test
