// Messages that are on their way to a worker while it ends.
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_ends_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

struct Count {
  PROCESSHUB_FIELDS()
};
struct Throw {
  PROCESSHUB_FIELDS()
};

struct Fragile : ph::Worker {
  static void handlers(ph::Handlers<Fragile>& h) { h.on<&Fragile::count>().on<&Fragile::fail>(); }
  void count(const Count&) { ++counted; }
  void fail(const Throw&) { throw std::runtime_error("told to"); }
  std::int64_t& state() { return nothing; }
  std::int64_t nothing = 0;
  static inline std::int64_t counted = 0;
};

struct Deaf : ph::Worker {
  static void handlers(ph::Handlers<Deaf>& /*none*/) {}
  std::int64_t& state() { return nothing; }
  std::int64_t nothing = 0;
};

}  // namespace

TEST_CASE("crashes: every other message is handled, also if the restart waits, and fails if there is none") {
  constexpr int kCrashes = 4;
  constexpr int kAround = 40;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    ph::testing::Cluster cluster({.seed = seed, .types = ph::WorkerTypes{}.add<Fragile>("fragile")});
    cluster.add_node("caller", [](ph::HubConfig& config) { config.weight = 0; });
    cluster.add_node("host");
    REQUIRE(cluster.settle());
    REQUIRE(cluster.ensure(
        "caller", {{.id = "f", .type = "fragile", .max_restarts = kCrashes - 1, .max_seconds = 1h}}));
    for (int crash = 1; crash <= kCrashes; ++crash) {
      Fragile::counted = 0;
      REQUIRE(cluster.cast("caller", "f", Throw{}));
      std::vector<ph::testing::Pending<void>> calls;
      for (int i = 0; i < kAround; ++i, cluster.run_for(25us))
        calls.push_back(cluster.begin_call<void>("caller", "f", Count{}));
      for (const auto& call : calls) {
        REQUIRE(cluster.run_until([&] { return call.ready(); }, 10s));
        REQUIRE(
            (crash < kCrashes ? call.result().ok() : call.result().error().code == ph::ErrorCode::stopped));
      }
      CHECK(Fragile::counted == (crash < kCrashes ? kAround : 0));
    }
  }
}

TEST_CASE("the last node leaves at once, though it is called meanwhile") {
  ph::testing::Cluster cluster({.types = ph::WorkerTypes{}.add<Fragile>("fragile")});
  cluster.add_node("last");
  REQUIRE(cluster.settle());
  REQUIRE(cluster.ensure("last", {{.id = "f", .type = "fragile"}}));
  const auto began = cluster.now();
  const auto left = cluster.begin_leave("last");
  std::vector<ph::testing::Pending<void>> calls;
  for (; !left.ready() && cluster.now() - began < 1s; cluster.run_for(50us))
    calls.push_back(cluster.begin_call<void>("last", "f", Count{}));
  REQUIRE(left.ready());
  for (const auto& call : calls)
    CHECK((!call.ready() || call.result().ok() || call.result().error().code != ph::ErrorCode::timeout));
}

TEST_CASE("a call that was handled and not saved when the last node leaves is not called undelivered") {
  ph::testing::Cluster cluster({.types = ph::WorkerTypes{}.add<Fragile>("fragile")});
  cluster.add_node("last");
  REQUIRE(cluster.settle());
  REQUIRE(cluster.ensure("last", {{.id = "f", .type = "fragile", .durable = true}}));
  cluster.cut_store();
  Fragile::counted = 0;
  const auto call = cluster.begin_call<void>("last", "f", Count{}, 5min);
  REQUIRE(cluster.run_until([] { return Fragile::counted == 1; }, 1s));
  const auto left = cluster.begin_leave("last");
  REQUIRE(cluster.run_until([&] { return left.ready() && call.ready(); }, 2min));
  CHECK(ph::delivered(call.result().error()) == ph::Delivered::unknown);
}

TEST_CASE("calls that a crashed worker had handled are not called undelivered, wherever they end") {
  ph::testing::Cluster cluster({.types = ph::WorkerTypes{}.add<Fragile>("fragile")});
  cluster.add_node("caller", [](ph::HubConfig& config) { config.weight = 0; });
  cluster.add_node("host");
  REQUIRE(cluster.settle());
  REQUIRE(cluster.ensure("caller", {{.id = "f", .type = "fragile", .durable = true}}));
  cluster.cut_store("host");
  Fragile::counted = 0;
  std::vector<ph::testing::Pending<void>> calls;
  for (int handled = 1; handled <= 5; ++handled) {
    calls.push_back(cluster.begin_call<void>("caller", "f", Count{}, 5min));
    REQUIRE(cluster.run_until([&] { return Fragile::counted == handled; }, 1s));
  }
  REQUIRE(cluster.cast("caller", "f", Throw{}));
  cluster.run_for(1s);
  SUBCASE("the child is erased") { REQUIRE(cluster.erase("caller", {"f"})); }
  SUBCASE("they go to a node whose class has no handler for them") {
    cluster.add_node("other");
    cluster.restart("other", ph::WorkerTypes{}.add<Deaf>("fragile"));
    REQUIRE(cluster.leave("host"));
  }
  for (const auto& call : calls) {
    REQUIRE(cluster.run_until([&] { return call.ready(); }, 6min));
    REQUIRE_FALSE(call.result().ok());
    CHECK_MESSAGE(ph::delivered(call.result().error()) != ph::Delivered::no, call.result().error().message);
  }
}

TEST_CASE(
    "a durable child stays stopped, and its id is free, if who stopped it ends before the store knows") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    ph::testing::Cluster cluster({.seed = seed, .types = ph::WorkerTypes{}.add<Fragile>("fragile")});
    cluster.add_nodes({"a", "b"});
    const ph::ChildSpec spec{.id = "f", .type = "fragile", .durable = true};
    REQUIRE(cluster.ensure("a", {spec}));
    cluster.run_for(2s);  // both have read its row
    cluster.cut_store("a");
    cluster.begin_erase("a", {"f"});
    cluster.run_for(100ms);
    cluster.crash("a");
    cluster.run_for(2s);
    if (seed % 2 == 0) {
      cluster.crash("b"), cluster.restart("b");
      REQUIRE(cluster.settle());
    }
    const auto started = cluster.start("b", {spec});
    CHECK(started.ok());
  }
}

}  // namespace testing_kit_ends_test
