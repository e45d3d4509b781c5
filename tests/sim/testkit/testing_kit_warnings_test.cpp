// What the log says when stored data is at risk, or is erased.
#include <doctest/doctest.h>

#include <string>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"

namespace testing_kit_warnings_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

// clang-format off
struct Touch { using ph_answer = int; PROCESSHUB_FIELDS() };
struct Before { int touches = 0; int sum = 0; PROCESSHUB_FIELDS(touches, sum) };
struct After { int touches = 0; int total = 0; PROCESSHUB_FIELDS(touches, total) };
struct Unrelated { int others = 0; int touches_ = 0; PROCESSHUB_FIELDS(others, touches_) };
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

template <class State>
ph::WorkerTypes types_of() {
  ph::WorkerTypes types;
  types.entity<Counter<State>>("counter", {.durable = true}).template add<Counter<State>>("till");
  return types;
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

TEST_CASE("warnings: a field that looks renamed refuses the load, and the record stays") {
  Node node;
  REQUIRE(node.call("a", "counter/1", Touch{}));
  node.restart("a", types_of<After>());
  CHECK(node.call("a", "counter/1", Touch{}).error().message.contains("ph_renamed"));
  CHECK(node.logged("has the unknown field 'sum' and lacks 'total'") >= 1);
  node.restart("a", types_of<Before>());
  CHECK(node.call("a", "counter/1", Touch{}).value() == 2);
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

}  // namespace testing_kit_warnings_test
