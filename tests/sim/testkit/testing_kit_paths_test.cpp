// What a user of the test kit sees of the direct path and the command queue.
#include <doctest/doctest.h>

#include "processhub/testing.hpp"

namespace testing_kit_paths_test {

namespace ph = processhub;

namespace {

struct Tick {
  PROCESSHUB_FIELDS()
};

struct Ticker : ph::Worker {
  static void handlers(ph::Handlers<Ticker>& h) { h.on<&Ticker::tick>(ph::run_inline); }
  int tick(const Tick& /*tick*/) { return ++ticks; }
  int ticks = 0;
};

/// The child `x` runs on `a`.
struct TwoNodes {
  TwoNodes() : cluster({.types = ph::WorkerTypes{}.add<Ticker>("ticker"), .config = {.command_queue = 16}}) {
    cluster.add_nodes({"a", "b"});
    REQUIRE(cluster.settle());
    REQUIRE(cluster.ensure("a", {{.id = "x", .type = "ticker"}}));
    REQUIRE(cluster.migrate("a", "x", "a"));
    REQUIRE(cluster.settle());
  }
  ph::testing::Cluster cluster;
};

}  // namespace

TEST_CASE_FIXTURE(TwoNodes, "test kit: a cast that a full command queue refuses returns the error") {
  for (int i = 0; i < 16; ++i) REQUIRE(cluster.cast("b", "x", Tick{}));
  CHECK_FALSE(cluster.cast("b", "x", Tick{}));
  CHECK_FALSE(cluster.broadcast("b", "tag", Tick{}));
  cluster.run_for(std::chrono::seconds(1));
  CHECK(cluster.call<int>("b", "x", Tick{}).value() == 17);
}

TEST_CASE_FIXTURE(TwoNodes, "test kit: a call to a local inline handler takes time") {
  const auto before = cluster.now();
  CHECK(cluster.call<int>("a", "x", Tick{}).value() == 1);
  CHECK(cluster.now() > before);
}

}  // namespace testing_kit_paths_test
