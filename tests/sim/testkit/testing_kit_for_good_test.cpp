// What ends a child for good does so whatever happens meanwhile, and nothing else erases a durable one.
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>

#include "processhub/testing.hpp"

namespace testing_kit_for_good_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

// clang-format off
struct Add  { std::int64_t by = 0;    PROCESSHUB_FIELDS(by) };
struct End  { bool finish = false;    PROCESSHUB_FIELDS(finish) };
struct Sum  { std::int64_t total = 0; PROCESSHUB_FIELDS(total) };
// clang-format on

/// What all jobs do, and have done.
struct Script {
  std::string cannot_start{};  ///< an id
  bool on_stop_throws = false;
  bool on_stop_ends = false;
  int starts = 0;
  int ends = 0;
};

struct Job : ph::Worker {
  static void handlers(ph::Handlers<Job>& h) { h.on<&Job::add>().on<&Job::end>(); }
  void on_start(ph::StartReason /*why*/) override {
    if (ctx().id() == script.cannot_start) throw std::runtime_error("told to");
    ++script.starts;
  }
  void on_stop(ph::StopReason /*why*/) override {
    if (script.on_stop_ends) ctx().erase_self();
    if (script.on_stop_throws) throw std::runtime_error("told to");
  }
  Sum add(const Add& m) { return {sum.total += m.by}; }
  void end(const End& m) {
    ++script.ends;
    m.finish ? ctx().finish() : ctx().erase_self();
  }
  Sum& state() { return sum; }
  Sum sum{};
  static inline Script script{};
};

/// The node "caller" runs nothing.
struct Jobs : ph::testing::Cluster {
  explicit Jobs(std::uint64_t seed = 1)
      : Cluster({.seed = seed, .types = ph::WorkerTypes{}.add<Job>("job")}) {
    Job::script = {};
    add_node("caller", [](ph::HubConfig& config) { config.weight = 0; });
    add_nodes({"a", "b"});
    REQUIRE(settle());
  }
  /// Where it runs.
  std::string run(bool durable) {
    REQUIRE(ensure("caller",
                   {{.id = "j", .type = "job", .restart = ph::Restart::transient, .durable = durable}}));
    REQUIRE(settle());
    return runs_on("j").at(0);
  }
  std::int64_t add(const std::string& id, std::int64_t by) {
    return call<Sum>("caller", id, Add{by}).value().total;
  }
  bool is_gone() { return settle() && !lookup("caller", "j"); }
};

}  // namespace

TEST_CASE("for good: a worker that ends its child while it is told to move does not go on elsewhere") {
  for (const bool durable : {false, true}) {
    int answered = 0;
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
      CAPTURE(durable);
      CAPTURE(seed);
      Jobs jobs(seed);
      const auto host = jobs.run(durable);
      const auto end = jobs.begin_call<void>("caller", "j", End{!durable && seed % 2 == 0});
      jobs.run_for(seed * 20us);
      REQUIRE(jobs.leave(host));
      REQUIRE(jobs.run_until([&] { return end.ready(); }, 10s));
      answered += end.result().ok() ? 1 : 0;
      if (end.result().ok()) REQUIRE(jobs.is_gone());
    }
    CHECK(answered > 30);
  }
}

TEST_CASE("for good: a durable child that has answered its last call stays ended if its node dies then") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    Jobs jobs(seed);
    const auto host = jobs.run(true);
    const auto end = jobs.begin_call<void>(host, "j", End{});
    REQUIRE(jobs.run_until([&] { return end.ready(); }, 10s));
    REQUIRE(end.result());
    jobs.crash(host);
    REQUIRE(jobs.is_gone());
    CHECK(Job::script.starts == 1);
    jobs.run(true);
    CHECK(jobs.add("j", 1) == 1);
  }
}

TEST_CASE("for good: on_stop neither undoes an end nor makes one of a move") {
  for (const bool durable : {false, true}) {
    CAPTURE(durable);
    Jobs jobs;
    const auto host = jobs.run(durable);
    Job::script.on_stop_ends = true;
    REQUIRE(jobs.leave(host));
    REQUIRE_FALSE(jobs.is_gone());
    Job::script.on_stop_throws = true;
    CHECK(jobs.call<void>("caller", "j", End{!durable}));
    CHECK(jobs.is_gone());
    CHECK(Job::script.ends == 1);
  }
}

TEST_CASE("a parent that cannot start takes along what crashes with it, but for what is durable") {
  Jobs jobs;
  jobs.run(true);
  REQUIRE(jobs.ensure("caller", {{.id = "plain", .type = "job", .parent = "j", .crashes_with_parent = true},
                                 {.id = "kept", .type = "job", .parent = "j", .durable = true}}));
  REQUIRE(jobs.add("kept", 42) == 42);
  Job::script.cannot_start = "j";
  REQUIRE(jobs.leave(jobs.runs_on("j").at(0)));
  REQUIRE(jobs.run_until([&] { return !jobs.lookup("caller", "j").value().failure.empty(); }, 1min));
  CHECK_FALSE(jobs.lookup("caller", "plain"));
  CHECK(jobs.add("kept", 0) == 42);
}

TEST_CASE("a start that too few nodes confirm in time does not erase what its durable child has answered") {
  Jobs jobs;
  const auto silent = jobs.run(true) == "a" ? "b" : "a";
  REQUIRE(jobs.erase("caller", {"j"}));
  jobs.pause(silent);
  const auto start =
      jobs.begin_start("caller", {{.id = "j", .type = "job", .durable = true}}, {.timeout = 500ms});
  jobs.run_for(100ms);
  REQUIRE(jobs.add("j", 5) == 5);
  REQUIRE(jobs.run_until([&] { return start.ready(); }, 10s));
  REQUIRE(start.result().error().code == ph::ErrorCode::timeout);
  jobs.resume(silent);
  jobs.run(true);
  CHECK(jobs.add("j", 0) == 5);
}

TEST_CASE("for good: an erase that is asked again says 'no such child' only when the store has erased it") {
  for (const std::string again_at : {"caller", "a"}) {
    CAPTURE(again_at);
    Jobs jobs;
    jobs.run(true);
    jobs.cut_store();
    for (const auto& node : {std::string("caller"), again_at}) {
      const auto error = jobs.erase(node, {"j"}).error();
      CHECK(error.code == ph::ErrorCode::timeout);
      CHECK(error.message.find("the store has not answered") != std::string::npos);
    }
    CHECK(jobs.erase(again_at, {"never"}).error().code == ph::ErrorCode::no_such_child);
    jobs.heal();
    REQUIRE(jobs.erase(again_at, {"j"}).error().code == ph::ErrorCode::no_such_child);
    for (const auto* node : {"caller", "a", "b"}) jobs.crash(node);
    for (const auto* node : {"caller", "a", "b"}) jobs.restart(node);
    CHECK(jobs.is_gone());
  }
}

TEST_CASE("for good: so it is at a node that reaches the store, when the one that was asked first does not") {
  Jobs jobs;
  jobs.run(true);
  jobs.cut_store("caller");
  REQUIRE(jobs.erase("caller", {"j"}, {.timeout = 50ms}).error().code == ph::ErrorCode::timeout);
  REQUIRE(jobs.erase("a", {"j"}).error().code == ph::ErrorCode::no_such_child);
  for (const auto* node : {"caller", "a", "b"}) jobs.crash(node);
  jobs.heal();
  for (const auto* node : {"caller", "a", "b"}) jobs.restart(node);
  CHECK(jobs.is_gone());
}

TEST_CASE("a durable child whose start was late runs after all, or is shown as failed") {
  Jobs jobs;
  Job::script.cannot_start = "bad";
  jobs.cut_store();
  const auto start = jobs.start(
      "caller",
      {{.id = "good", .type = "job", .durable = true}, {.id = "bad", .type = "job", .durable = true}},
      {.timeout = 1s});
  REQUIRE(start->errors().size() == 2);
  jobs.heal();
  CHECK(jobs.add("good", 1) == 1);
  REQUIRE(jobs.run_until([&] { return jobs.lookup("caller", "bad").value().failure == "told to"; }, 10s));
  Job::script.cannot_start.clear();
  CHECK(jobs.ensure("caller", {{.id = "bad", .type = "job", .durable = true}}));
}

TEST_CASE("a child of a file that failed in its first start can be restarted") {
  Jobs jobs;
  Job::script.cannot_start = "j";
  jobs.add_node("c", [](ph::HubConfig& config) { config.static_children = {{.id = "j", .type = "job"}}; });
  const auto failed = [&] { return !jobs.lookup("caller", "j").value_or(ph::ChildInfo{}).failure.empty(); };
  REQUIRE(jobs.run_until(failed, 1min));
  Job::script.cannot_start.clear();
  REQUIRE(jobs.restart_child("caller", "j"));
  REQUIRE(jobs.settle());
  CHECK(jobs.add("j", 1) == 1);
}

TEST_CASE("of two children with one id the durable one stays, on whichever side of a cut it was started") {
  for (const std::string durable_at : {"a", "b"}) {
    CAPTURE(durable_at);
    Jobs jobs;
    jobs.split({"a"}, {"b", "caller"});
    REQUIRE(jobs.settle());
    for (const auto* node : {"a", "b"})
      REQUIRE(jobs.start(node, {{.id = "j", .type = "job", .durable = node == durable_at}}).value());
    REQUIRE(jobs.call<Sum>(durable_at, "j", Add{100}));
    jobs.heal();
    REQUIRE(jobs.settle());
    CHECK(jobs.add("j", 0) == 100);
  }
}

TEST_CASE("new metadata of a durable child is confirmed when the store has it") {
  Jobs jobs;
  jobs.run(true);
  jobs.cut_store();
  const auto late = jobs.update_metadata("caller", "j", {{"try", "1"}});
  REQUIRE_FALSE(late);
  CHECK(late.error().message == "the store has not confirmed the change in time");
  jobs.heal();
  REQUIRE(jobs.update_metadata("caller", "j", {{"try", "2"}}));
  for (const auto* node : {"caller", "a", "b"}) jobs.crash(node);
  jobs.restart("a");
  REQUIRE(jobs.settle());
  CHECK(jobs.lookup("a", "j").value().spec.metadata.at("try") == "2");
}

}  // namespace testing_kit_for_good_test
