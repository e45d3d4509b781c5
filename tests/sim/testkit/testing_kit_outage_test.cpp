// A permanent child comes back after an outage of what it depends on, however long that lasts.
#include <doctest/doctest.h>

#include <stdexcept>
#include <string>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_outage_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

// clang-format off
struct Ping  { using ph_answer = void; PROCESSHUB_FIELDS() };
struct Crash { using ph_answer = void; PROCESSHUB_FIELDS() };
// clang-format on

struct Database {
  bool is_down = false;
  int attempts = 0;
};

struct Reader : ph::Worker {
  explicit Reader(Database& database) {
    ++database.attempts;
    if (database.is_down) throw std::runtime_error("the database is down");
  }
  static void handlers(ph::Handlers<Reader>& h) { h.on<&Reader::ping>().on<&Reader::crash>(); }
  void ping(Ping /*unused*/) {}
  void crash(Crash /*unused*/) { throw std::runtime_error("the connection has ended"); }
};

struct Watcher : ph::Worker {
  void on_start(ph::StartReason /*why*/) override {
    ctx().monitor("r", [this](const ph::ChildNews& news) { last = news; });
  }
  ph::ChildNews last{};
};

struct Readers : Database, ph::testing::Cluster {
  explicit Readers(const std::string& config = {}, bool begins_down = false)
      : Database{begins_down},
        Cluster({.types = ph::WorkerTypes{}.add<Watcher>("watcher").add<Reader>(
                     "reader", [this] { return std::make_unique<Reader>(*this); }),
                 .config = ph::HubConfig::from_text(config).value(),
                 .trace_lines = 0}) {
    add_nodes({"a", "b"});
    REQUIRE(settle());
  }
  void begin_outage(ph::ChildSpec spec = {}) {
    spec.id = "r";
    spec.type = "reader";
    REQUIRE(ensure("a", {spec}));
    is_down = true;
    REQUIRE(cast("a", "r", Crash{}));
    run_for(2s);
  }
  bool returns_within(ph::Duration limit) {
    is_down = false;
    run_for(limit);
    return call(up_nodes(runs("a") ? "a" : "b").front(), "r", Ping{}).ok();
  }
};

}  // namespace

TEST_CASE("outage: a permanent child is tried again about every 30 s, and is failed meanwhile") {
  Readers readers;
  REQUIRE(readers.start("a", {{.id = "w", .type = "watcher"}}));
  readers.begin_outage();
  readers.run_for(2min);
  readers.attempts = 0;
  readers.run_for(10min);
  CHECK((readers.attempts >= 20 && readers.attempts <= 23));

  const auto before = readers.now();
  CHECK(readers.call("b", "r", Ping{}).error().message.contains("the database is down"));
  CHECK(
      readers.ensure("b", {{.id = "r", .type = "reader"}}).error().message.contains("the database is down"));
  CHECK(readers.now() - before < 1s);
  readers.run_for(1s);
  CHECK(readers.worker<Watcher>("w")->last.state == ph::ChildState::failed);

  CHECK(readers.returns_within(31s));
  CHECK(readers.worker<Watcher>("w")->last.state == ph::ChildState::running);
  CHECK(readers.settle());
}

TEST_CASE("outage: only a healthy run resets the backoff") {
  for (const bool is_healthy : {false, true}) {
    CAPTURE(is_healthy);
    Readers readers;
    readers.begin_outage();
    readers.run_for(2min);
    readers.is_down = false;
    REQUIRE(readers.run_until([&] { return readers.worker<Reader>("r") != nullptr; }, 31s));
    readers.run_for(is_healthy ? 11s : 1s);
    REQUIRE(readers.cast("a", "r", Crash{}));
    CHECK(readers.returns_within(1s) == is_healthy);
    CHECK(readers.returns_within(31s));
  }
}

TEST_CASE("outage: nothing waits for a backoff") {
  Readers readers;
  readers.begin_outage();
  const auto holder = readers.owner_of("r");
  readers.run_for(2min);
  readers.attempts = 0;
  REQUIRE(readers.run_until([&] { return readers.attempts == 1; }, 31s));
  CHECK(readers.settle(2s));
  const auto before = readers.now();
  SUBCASE("a stop") { CHECK(readers.stop("a", {"r"})); }
  SUBCASE("a restart") {
    readers.is_down = false;
    CHECK(readers.restart_child("a", "r"));
    CHECK(readers.returns_within(0s));
  }
  SUBCASE("a node that leaves") {
    CHECK(readers.leave(holder));
    CHECK(readers.returns_within(3s));
  }
  CHECK(readers.now() - before < 10s);
}

TEST_CASE("outage: a child comes back although the node on which it failed has died") {
  Readers readers;
  readers.begin_outage();
  readers.crash(readers.owner_of("r"));
  readers.run_for(1min);
  CHECK(readers.returns_within(31s));
}

TEST_CASE("outage: a limit that the user has set, or another restart policy, ends in failed for good") {
  const auto stays_failed = [](const std::string& config, const ph::ChildSpec& spec) {
    Readers readers(config);
    readers.begin_outage(spec);
    return !readers.returns_within(5min) && !readers.lookup("a", "r").value().failure.empty();
  };
  CHECK(stays_failed("max_restarts = 5", {}));
  CHECK(stays_failed({}, {.max_restarts = 5}));
  CHECK(stays_failed({}, {.restart = ph::Restart::transient}));
}

TEST_CASE("outage: a child from a config file comes back after its first start has failed") {
  Readers readers("[child.r]\ntype = reader\n", true);
  readers.run_for(5min);
  CHECK(readers.call("b", "r", Ping{}).error().message.contains("the database is down"));
  CHECK(readers.returns_within(31s));
}

}  // namespace testing_kit_outage_test
