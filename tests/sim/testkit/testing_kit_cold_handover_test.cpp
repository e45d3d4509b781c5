// With default options, a planned move takes a worker's state along, and the two workers never overlap.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstddef>
#include <stdexcept>
#include <string>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_cold_handover_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

// clang-format off
struct Append { using ph_answer = std::size_t; std::size_t bytes = 0; PROCESSHUB_FIELDS(bytes) };
struct Hang   { using ph_answer = void; PROCESSHUB_FIELDS() };
struct Bracket { using ph_answer = void; int seconds = 0; PROCESSHUB_FIELDS(seconds) };
// clang-format on

struct Notebook : ph::Worker {
  Notebook() {
    if (is_port_taken) throw std::runtime_error("the port is taken");
  }
  static void handlers(ph::Handlers<Notebook>& h) {
    h.on<&Notebook::append>().on<&Notebook::hang>().on<&Notebook::bracket>(ph::exclusive);
  }
  void on_start(ph::StartReason /*why*/) override {
    if (is_disk_missing) throw std::runtime_error("the disk is missing");
    most = std::max(most, ++running);
  }
  void on_stop(ph::StopReason /*why*/) override { --running; }
  std::size_t append(const Append& m) { return text.append(m.bytes, 'x').size(); }
  ph::Task<> hang(Hang /*unused*/) { co_await ctx().sleep(1h); }
  ph::Task<> bracket(Bracket m) {
    text += '(';
    co_await ctx().sleep(std::chrono::seconds(m.seconds));
    text += ')';
  }
  std::string& state() { return text; }
  std::string text{};
  static inline int running = 0;
  static inline int most = 0;
  static inline bool is_disk_missing = false;
  static inline bool is_port_taken = false;
};

/// A version that cannot read the state of a Notebook.
struct Numbers : ph::Worker {
  std::vector<int>& state() { return numbers; }
  std::vector<int> numbers{};
};

/// The child "n" has `bytes` of state, and runs on the only node "a".
struct Desk : ph::testing::Cluster {
  explicit Desk(const std::string& config = {}, std::size_t bytes = 5, std::uint64_t seed = 1)
      : Cluster({.seed = seed,
                 .types = ph::WorkerTypes{}.add<Notebook>("notebook"),
                 .config = ph::HubConfig::from_text(config).value()}) {
    Notebook::running = Notebook::most = 0;
    Notebook::is_disk_missing = Notebook::is_port_taken = false;
    add_node("a");
    REQUIRE(settle());
    REQUIRE(start("a", {{.id = "n", .type = "notebook"}}));
    REQUIRE(call("a", "n", Append{bytes}));
  }
  /// The child belongs on this node.
  void add_heavy_node(ph::WorkerTypes types = ph::WorkerTypes{}.add<Notebook>("notebook")) {
    add_node(
        "b", [](ph::HubConfig& config) { config.weight = 10'000; }, std::move(types));
    run_for(20s);
    REQUIRE(owner_of("n") == "b");
  }
  std::size_t size(const std::string& node) { return call(node, "n", Append{}).value(); }
};

}  // namespace

TEST_CASE(
    "cold handover: a join and a rolling restart keep every answered change, with one worker at a time") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    Desk desk({}, 0, seed);
    desk.add_node("caller", [](ph::HubConfig& config) { config.weight = 0; });
    REQUIRE(desk.settle());
    std::size_t answered = 0;
    const auto append_for_a_while = [&] {
      for (const auto until = desk.now() + 4s; desk.now() < until; desk.run_for(10ms))
        REQUIRE(desk.call("caller", "n", Append{1}).value() == ++answered);
    };
    desk.add_node("b");
    append_for_a_while();
    for (const auto* node : {"a", "b"}) {
      const auto left = desk.begin_leave(node);
      append_for_a_while();
      REQUIRE(left.ready());
      desk.restart(node);
      append_for_a_while();
    }
    CHECK(Notebook::most == 1);
    CHECK(desk.settle());
  }
}

TEST_CASE("cold handover: handover = false starts the child afresh") {
  Desk desk("[migration]\nhandover = false\n");
  desk.add_heavy_node();
  CHECK(desk.size("b") == 0);
}

TEST_CASE("cold handover: a handler that does not end delays the move by 3 s, and the state moves") {
  Desk desk;
  desk.add_node("b", [](ph::HubConfig& config) { config.weight = 0; });
  REQUIRE(desk.settle());
  const auto hanging = desk.begin_call("b", "n", Hang{}, 1min);
  desk.run_for(100ms);
  const auto before = desk.now();
  REQUIRE(desk.migrate("a", "n", "b"));
  CHECK((desk.now() - before >= 3s && desk.now() - before < 4s));
  CHECK(desk.size("b") == 5);
  CHECK(desk.run_until([&] { return hanging.ready(); }, 1s));
}

TEST_CASE("cold handover: a state never moves in the middle of an exclusive handler") {
  for (const int seconds : {4, 12, 20}) {
    for (const bool leaves : {false, true}) {
      CAPTURE(seconds);
      CAPTURE(leaves);
      Desk desk("weight = 100\ndrain_timeout = 22s");
      desk.add_node("b", [](ph::HubConfig& config) { config.weight = 1; });
      REQUIRE(desk.settle());
      REQUIRE(desk.owner_of("n") == "a");
      const auto open = desk.begin_call("b", "n", Bracket{seconds}, 1min);
      desk.run_for(100ms);
      if (leaves)
        REQUIRE(desk.leave("a"));
      else
        desk.add_node("c", [](ph::HubConfig& config) { config.weight = 10'000; });
      desk.run_for(1min);
      CHECK(desk.runs_on("n") == std::vector<std::string>{leaves ? "b" : "c"});
      CHECK(desk.size("b") == 7);
      CHECK(desk.run_until([&] { return open.ready(); }, 1s));
    }
  }
}

TEST_CASE("cold handover: the state outlasts an on_start that fails for a while on the new node") {
  for (const auto outage : {1s, 60s}) {
    CAPTURE(outage.count());
    Desk desk;
    Notebook::is_disk_missing = true;
    desk.add_node("b", [](ph::HubConfig& config) { config.weight = 10'000; });
    REQUIRE(desk.run_until([] { return Notebook::running == 0; }, 20s));
    desk.run_for(outage);
    Notebook::is_disk_missing = false;
    REQUIRE(desk.run_until([] { return Notebook::running == 1; }, 1min));
    REQUIRE(desk.settle());
    CHECK(desk.runs_on("n") == std::vector<std::string>{"b"});
    CHECK(desk.size("b") == 5);
  }
}

TEST_CASE("cold handover: a state moves on although no worker has started with it") {
  enum class Then { leave, join, ensure, restart };
  for (const auto* config : {"", "migration = hot_swap", "max_restarts = 3"}) {
    for (const auto outage : {0s, 1s, 60s}) {
      for (const auto then : {Then::leave, Then::join, Then::ensure, Then::restart}) {
        CAPTURE(std::string(config));
        CAPTURE(outage.count());
        CAPTURE(then);
        Desk desk(config);
        Notebook::is_disk_missing = true;
        desk.add_node("b", [](ph::HubConfig& own) { own.weight = 1'000; });
        REQUIRE(desk.run_until([] { return Notebook::running == 0; }, 20s));
        desk.run_for(outage + 50ms);
        Notebook::is_disk_missing = false;
        const auto before = desk.now();
        if (then == Then::leave) REQUIRE(desk.leave("b"));
        if (then == Then::join) desk.add_node("c", [](ph::HubConfig& own) { own.weight = 1'000'000; });
        if (then == Then::ensure)
          REQUIRE(desk.start("a", {{.id = "n", .type = "notebook"}}, {.ensure = true}));
        if (then == Then::restart && outage > 0s) REQUIRE(desk.restart_child("a", "n"));
        REQUIRE(desk.run_until([] { return Notebook::running == 1; }, 1min));
        CHECK(desk.now() - before < 5s);
        REQUIRE(desk.settle());
        CHECK(desk.size("a") == 5);
      }
    }
  }
}

TEST_CASE("cold handover: a state outlasts a rolling restart during which no worker can start") {
  for (auto* obstacle : {&Notebook::is_disk_missing, &Notebook::is_port_taken}) {
    for (const auto* config : {"", "migration = hot_swap"}) {
      CAPTURE(obstacle == &Notebook::is_port_taken);
      CAPTURE(std::string(config));
      Desk desk(config);
      desk.add_node("b");
      REQUIRE(desk.settle());
      *obstacle = true;
      for (const auto* node : {"a", "b", "a"}) {
        REQUIRE(desk.leave(node));
        desk.restart(node);
        desk.run_for(15s);
      }
      *obstacle = false;
      REQUIRE(desk.run_until([] { return Notebook::running == 1; }, 1min));
      REQUIRE(desk.settle());
      CHECK(desk.size("a") == 5);
    }
  }
}

TEST_CASE("cold handover: a state that no node can read outlasts a move that is called off") {
  const auto numbers = ph::WorkerTypes{}.add<Numbers>("notebook");
  Desk desk;
  desk.add_heavy_node(numbers);
  REQUIRE(desk.leave("a"));
  desk.add_node(
      "c", [](ph::HubConfig& config) { config.weight = 1'000'000; }, numbers);
  desk.run_for(20s);
  REQUIRE(desk.owner_of("n") == "c");
  desk.crash("c");
  desk.restart("c", ph::WorkerTypes{}.add<Notebook>("notebook"));
  desk.run_for(2min);
  CHECK(desk.size("c") == 5);
}

TEST_CASE("cold handover: a state that is too large stays, until its node leaves") {
  Desk desk("max_message_size = 64KiB", 100'000);
  desk.add_heavy_node();
  CHECK(desk.runs_on("n") == std::vector<std::string>{"a"});
  CHECK(desk.size("b") == 100'000);
  const auto before = desk.now();
  REQUIRE(desk.leave("a"));
  CHECK(desk.now() - before < 10s);
  CHECK(desk.size("b") == 0);
}

TEST_CASE("cold handover: a state that the target cannot read stays, and moves after the target's rollback") {
  Desk desk;
  desk.add_heavy_node(ph::WorkerTypes{}.add<Numbers>("notebook"));
  CHECK(desk.size("b") == 5);
  desk.crash("b");
  desk.restart("b", ph::WorkerTypes{}.add<Notebook>("notebook"));
  desk.run_for(2min);
  CHECK(desk.runs_on("n") == std::vector<std::string>{"b"});
  CHECK(desk.size("b") == 5);
}

TEST_CASE(
    "cold handover: the state survives the death of the target at any moment before it is registered there") {
  for (auto delay = 0us; delay < 3ms; delay += 150us) {
    CAPTURE(delay.count());
    Desk desk;
    desk.add_node("b", [](ph::HubConfig& config) { config.weight = 10'000; });
    REQUIRE(desk.run_until([] { return Notebook::running == 0; }, 20s));
    desk.run_for(delay);
    const auto is_there = [](const ph::Instance& one) { return one.ref.node.name() == "b"; };
    if (std::ranges::any_of(desk.lookup("b", "n").value().instances, is_there)) break;
    desk.crash("b");
    REQUIRE(desk.settle());
    CHECK(desk.size("a") == 5);
  }
}

}  // namespace testing_kit_cold_handover_test
