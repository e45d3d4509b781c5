// What a cluster does at its edges: cut off, or asked for too much.
#include <doctest/doctest.h>

#include <chrono>
#include <string>

#include "processhub/testing.hpp"

namespace testing_kit_limits_test {
namespace {

namespace ph = processhub;
using namespace std::chrono_literals;

// clang-format off
struct Step  { PROCESSHUB_FIELDS() };
struct Count { PROCESSHUB_FIELDS() };
// clang-format on

struct Walker : ph::Worker {
  static void handlers(ph::Handlers<Walker>& h) { h.on<&Walker::step>().on<&Walker::count>(); }
  int& state() { return steps; }
  int step(const Step& /*m*/) { return ++steps; }
  int count(const Count& /*m*/) const { return steps; }
  int steps = 0;
};

/// The child "x" runs on a, and "y" on b.
struct Pair {
  explicit Pair(bool durable) {
    cluster.add_nodes({"a", "b"});
    REQUIRE(cluster.settle());
    REQUIRE(cluster.ensure(
        "a", {{.id = "x", .type = "walker", .durable = durable}, {.id = "y", .type = "walker"}}));
    REQUIRE(cluster.migrate("a", "x", "a"));
    REQUIRE(cluster.migrate("a", "y", "b"));
  }
  ph::testing::Cluster cluster{{.types = ph::WorkerTypes{}.add<Walker>("walker")}};
};

}  // namespace

TEST_CASE("durable reads: a node that is cut off from its peers and the store stops answering") {
  Pair pair(true);
  pair.cluster.cut("a", "b");
  pair.cluster.cut_store("a");
  pair.cluster.run_for(20s);
  REQUIRE(pair.cluster.call<int>("b", "x", Step{}, 20s).value() == 1);
  CHECK_FALSE(pair.cluster.call<int>("a", "x", Count{}).ok());
}

TEST_CASE("casts: one that is in flight when its link ends is counted as a dead letter") {
  Pair pair(false);
  pair.cluster.cut("a", "b");
  REQUIRE(pair.cluster.cast("a", "y", Count{}));
  pair.cluster.run_for(30s);
  CHECK(pair.cluster.stats("a").dead_letters == 1);
}

TEST_CASE("stop: the longest timeout does not overflow") {
  Pair pair(false);
  const auto stop = pair.cluster.begin_stop("a", {"y"}, {.timeout = std::chrono::milliseconds::max()});
  pair.cluster.run_for(5s);
  CHECK(stop.result().value().status == ph::CallStatus::ok);
}

TEST_CASE("metadata: an update has the same limit as a spec") {
  Pair pair(false);
  const auto updated = pair.cluster.update_metadata("a", "x", {{"pad", std::string(70'000, 'x')}});
  REQUIRE_FALSE(updated);
  CHECK(updated.error().code == ph::ErrorCode::invalid);
}

}  // namespace testing_kit_limits_test
