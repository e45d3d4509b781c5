// A node is drained, and three of its children have a state that cannot be had: save_state throws, returns
// too much, or does not return. The migration's `fallback` says what becomes of them; the others never
// notice.
#include <doctest/doctest.h>

#include <map>
#include <string>

#include "tests/live/support/process_cluster.hpp"
#include "tests/live/support/states.hpp"

namespace handover_fallback_test {

using live::eventually;
using live::Names;
using live::ProcessCluster;
using live::States;

namespace {

constexpr std::int64_t kOthers = 50;
const Names kStubborn = {"throws", "large", "hangs"};  // child and type

/// What the log says of each, behind what follows from it.
const std::map<std::string, std::string> kReasons = {
    {"throws", "save_state threw: no disk"},
    {"large", "its state has 2097152 bytes, more than max_message_size"},
    {"hangs", "save_state did not return in time"}};

struct Drained {
  ProcessCluster cluster{};

  explicit Drained(const std::string& fallback) {
    // load_balancer: nothing moves to b before a is drained.
    cluster.set_flags(
        {"--plugin", live::program_path("libstubborn.so"), "--distribution", "load_balancer", "--migration",
         "hot_swap", "--migration.fallback", fallback, "--migration.handover_data_wait", "500ms",
         "--max_message_size", "1MiB", "--shutdown_timeout", "500ms"},
        {});
    cluster.start("a");
    States states(cluster, {"a"}, kOthers);
    states.start("counter");
    CHECK(states.wrong_after([](std::int64_t i) { return i; }, [](std::int64_t i) { return i; }) == 0);
    for (const auto& name : kStubborn) {
      REQUIRE(cluster.ask("a", {"start", name, "--type", name}).exit == live::done);
      REQUIRE(add(name, 7) == 7);
    }
    cluster.start("b");
    REQUIRE(eventually([&] { return cluster.all_see({"a", "b"}); }));
  }

  std::int64_t add(const std::string& child, int by) const {
    return cluster.query("a", {"call", child, "add", "{\"by\": " + std::to_string(by) + "}"})
        .value("total", -1);
  }
  bool logged(const std::string& what, const std::string& child) const {
    return cluster.log("a").find(what + " (" + kReasons.at(child) + "): 1 child (" + child + ")") !=
           std::string::npos;
  }
  /// All of them are on b, with what they had.
  bool others_moved() {
    auto placed = cluster.placement("b");
    return placed["b"] >= static_cast<std::size_t>(kOthers) &&
           States(cluster, {"b"}, kOthers)
                   .wrong_after([](std::int64_t) { return 0; }, [](std::int64_t i) { return i; }) == 0;
  }
};

}  // namespace

TEST_CASE("children whose state cannot be had stay, are named, and move with it as soon as it can be had") {
  Drained drained("stay");
  const auto answer = drained.cluster.ask("b", {"--timeout", "3s", "drain", "a", "--yes"});
  CHECK(answer.exit == live::said_no);
  CHECK(answer.err.find("3 children are still on a") != std::string::npos);
  CHECK(drained.others_moved());
  for (const auto& name : kStubborn) {
    CHECK_MESSAGE(eventually([&] {
                    return drained.logged("stays on this node for now: its state cannot be handed over",
                                          name);
                  }),
                  name);
  }
  // Their trouble is over with the next message.
  for (const auto* name : {"throws", "large"}) CHECK(drained.add(name, 1) == 8);
  CHECK(eventually([&] { return drained.cluster.placement("b")["a"] == 1; }));
  for (const auto* name : {"throws", "large"}) CHECK(drained.add(name, 0) == 8);
}

TEST_CASE("children whose state cannot be had move without it, and are named, if the config says so") {
  Drained drained("cold");
  CHECK(drained.cluster.ask("b", {"drain", "a", "--yes"}).exit == live::done);
  CHECK(drained.others_moved());
  CHECK(eventually([&] { return drained.cluster.each_runs_once(kOthers + 3); }));
  for (const auto& name : kStubborn) {
    CHECK_MESSAGE(eventually([&] {
                    return drained.logged("moves without its state, which cannot be handed over", name);
                  }),
                  name);
    CHECK_MESSAGE(drained.add(name, 0) == 0, name);
  }
}

}  // namespace handover_fallback_test
