// What the log says when stored data is at risk, or is erased.
#include <doctest/doctest.h>

#include <string>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"
#include "processhub/workflow.hpp"

namespace testing_kit_warnings_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

// clang-format off
struct Touch { using ph_answer = int; PROCESSHUB_FIELDS() };
struct Before { int touches = 0; int sum = 0; PROCESSHUB_FIELDS(touches, sum) };
struct After { int touches = 0; int total = 0; PROCESSHUB_FIELDS(touches, total) };
struct Unrelated { int others = 0; int touches_ = 0; PROCESSHUB_FIELDS(others, touches_) };
struct Quote { int id = 0; int cents = 0; PROCESSHUB_FIELDS(id) };
// clang-format on

template <class State>
struct Counter : ph::Worker {
  static void handlers(ph::Handlers<Counter>& h) { h.template on<&Counter::touch>(); }
  State& state() { return kept; }
  int touch(Touch /*message*/) {
    if constexpr (requires { kept.touches; }) return ++kept.touches;
    if constexpr (requires { kept.resize(3); }) kept.resize(kept.size() + 3);
    if constexpr (requires { kept.size(); }) return static_cast<int>(kept.size());
    return 0;
  }
  State kept{};
};

struct Asks {
  ph::Flow<int> run(ph::Steps& steps, Touch /*input*/) const {
    co_return (co_await steps.run("quote", [] { return Quote{1, 450}; })).value().id;
  }
};

template <class State>
ph::WorkerTypes types_of() {
  ph::WorkerTypes types;
  types.entity<Counter<State>>("counter", {.durable = true}).template add<Counter<State>>("till");
  return types.workflow<Asks>("asks");
}

struct Node : ph::testing::Cluster {
  Node() : Cluster({.types = types_of<Before>(), .trace_lines = 100'000}) {
    add_node("a");
    REQUIRE(settle());
  }
  int logged(std::string_view part) {
    run_for(1s);
    const auto all = trace(100'000);
    int count = 0;
    for (auto at = all.find(part); at != std::string::npos; at = all.find(part, at + 1)) ++count;
    return count;
  }
};

}  // namespace

TEST_CASE("warnings: fields that look renamed are reported once for their type") {
  Node node;
  for (const auto* id : {"counter/1", "counter/2"}) REQUIRE(node.call("a", id, Touch{}));
  node.restart("a", types_of<After>());
  for (const auto* id : {"counter/1", "counter/2"}) CHECK(node.call("a", id, Touch{}).value() == 2);
  CHECK(node.logged("has the unknown field 'sum' and lacks 'total'") == 1);
}

TEST_CASE("warnings: a refused state is still there for the class that understands it") {
  Node node;
  REQUIRE(node.call("a", "counter/1", Touch{}));
  node.restart("a", types_of<Unrelated>());
  CHECK(node.call("a", "counter/1", Touch{}).error().message.find("ph_bare_value") != std::string::npos);
  node.restart("a", types_of<Before>());
  CHECK(node.call("a", "counter/1", Touch{}).value() == 2);
}

TEST_CASE("warnings: a stored list with more elements than the class has fields is refused") {
  Node node;
  node.restart("a", types_of<std::vector<int>>());
  REQUIRE(node.call("a", "counter/1", Touch{}));
  node.restart("a", types_of<Before>());
  CHECK(node.call("a", "counter/1", Touch{}).error().message.find("a list of 3 values") != std::string::npos);
}

TEST_CASE("warnings: a step's result with an omitted member is reported once") {
  Node node;
  for (const auto* id : {"asks/1", "asks/2"}) REQUIRE(node.call("a", id, Touch{}));
  CHECK(node.logged("Quote has a member that its list of fields (id) omits") == 1);
}

}  // namespace testing_kit_warnings_test
