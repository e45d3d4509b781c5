// A cluster for tests of workflows, whose function each test gives as a lambda.
#pragma once

#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "processhub/testing.hpp"
#include "processhub/workflow.hpp"

namespace testing_kit_flows {

namespace ph = processhub;
using namespace std::chrono_literals;
using Status = ph::WorkflowStatus;
using Text = ph::Flow<ph::Result<std::string>>;
using Function = std::function<Text(ph::Steps&)>;
using Log = std::vector<std::string>;

// clang-format off
struct Begin { using ph_answer = std::string; int number = 0; PROCESSHUB_FIELDS(number) };
struct Note  { using ph_answer = void; std::string text{}; PROCESSHUB_FIELDS(text) };
struct Other { using ph_answer = void; PROCESSHUB_FIELDS() };
struct Add   { using ph_answer = int; int by = 0; PROCESSHUB_FIELDS(by) };
// clang-format on

struct Counter : ph::Worker {
  static void handlers(ph::Handlers<Counter>& h) { h.on<&Counter::add>(); }
  int& state() { return total; }
  ph::Result<int> add(const Add& m) {
    if (m.by < 0) return ph::Error::of("negative", "it only counts up");
    return total += m.by;
  }
  int total = 0;
};

struct Scripted {
  Function function;
  Text run(ph::Steps& steps, Begin /*input*/) const { return function(steps); }
};

inline ph::WorkerTypes types_with(Function function, ph::WorkflowOptions options = {}) {
  return ph::WorkerTypes()
      .entity<Counter>("counter", {.durable = true})
      .workflow<Scripted, Note, Other>("flow", options,
                                       [function = std::move(function)] { return Scripted{function}; });
}

struct Flows : ph::testing::Cluster {
  explicit Flows(Function function, ph::WorkflowOptions options = {}, bool replays = false,
                 const std::string& config = {})
      : Cluster({.types = types_with(std::move(function), options),
                 .config = ph::HubConfig::from_text(config).value(),
                 .trace_lines = 0,
                 .rebuild_workers = replays}) {
    add_node("a");
    REQUIRE(settle());
  }
  void begin(const std::string& id = "flow/1", ph::Duration wait = 2s) {
    REQUIRE(send("a", id, Begin{}));
    run_for(wait);
  }
  /// The output, or the reason or else the code of the error.
  std::string result(const std::string& id = "flow/1", std::chrono::milliseconds timeout = 2min) {
    const auto answer = call("a", id, Begin{}, timeout);
    CHECK(check());
    if (answer) return *answer;
    return answer.error().reason.empty() ? std::string(to_string(answer.error().code))
                                         : answer.error().reason;
  }
  ph::WorkflowView view() { return find<ph::WorkflowView>("a", "flow").value().rows.at(0).view; }
  /// The text that `hubctl inspect` gets.
  bool shows(const std::string& part) {
    const auto steps = call_raw("a", "flow/1", "ph.steps", {}).value();
    INFO(steps);
    return steps.find(part) != std::string::npos;
  }
  /// A node that stores messages, and runs no workflow.
  void add_front() {
    add_node("front");
    crash("front");
    restart("front", ph::WorkerTypes());
    REQUIRE(settle());
  }
  void deploy(Function function, ph::WorkflowOptions options = {}) {
    crash("a");
    restart("a", types_with(std::move(function), options));
    REQUIRE(settle());
  }
};

}  // namespace testing_kit_flows
