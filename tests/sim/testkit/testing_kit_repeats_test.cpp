// Where a store is, a client sends a call again whose node is lost. What it then says, and what a child that
// is not durable sees of that.
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <utility>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_repeats_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

struct Count {
  PROCESSHUB_FIELDS()
};
struct Keep {
  PROCESSHUB_FIELDS()
};
struct Throw {
  PROCESSHUB_FIELDS()
};

struct Keeper : ph::Worker {
  static void handlers(ph::Handlers<Keeper>& h) {
    h.on<&Keeper::count>().on<&Keeper::keep>().on<&Keeper::fail>();
  }
  void count(const Count&) { ++handled; }
  void keep(const Keep&, ph::Reply<Count> reply) {
    ++handled;
    kept.push_back(std::move(reply));
  }
  void fail(const Throw&) { throw std::runtime_error("told to"); }
  std::int64_t& state() { return nothing; }
  std::int64_t nothing = 0;
  std::vector<ph::Reply<Count>> kept{};
  static inline int handled = 0;
};

/// The child `x` runs on `a`.
struct Three {
  Three(std::uint64_t seed, bool durable)
      : cluster({.seed = seed, .types = ph::WorkerTypes{}.add<Keeper>("keeper")}) {
    cluster.add_nodes({"a", "b", "c"});
    REQUIRE(cluster.settle());
    cluster.add_client("client");
    REQUIRE(cluster.ensure("a", {{.id = "x", .type = "keeper", .max_restarts = 0, .durable = durable}}));
    REQUIRE(cluster.migrate("a", "x", "a"));
    REQUIRE(cluster.settle());
    Keeper::handled = 0;
  }
  void await_handler() {
    REQUIRE(cluster.run_until([] { return Keeper::handled > 0; }, 1s));
  }
  /// No error may say that no worker got it.
  template <class R>
  void check_truth(const ph::testing::Pending<R>& call) {
    REQUIRE(cluster.run_until([&] { return call.ready(); }, 30s));
    if (const auto& end = call.result(); !end && Keeper::handled > 0)
      CHECK_MESSAGE(ph::delivered(end.error()) != ph::Delivered::no, end.error().message);
  }
  ph::testing::Cluster cluster;
};

constexpr std::uint64_t kSeeds = 20;

}  // namespace

TEST_CASE(
    "repeats: a child that is not durable handles a call once, also through a node that has just begun") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Three three(seed, false);
    auto& cluster = three.cluster;
    const auto call = cluster.begin_call<void>("client", "x", Count{});
    three.await_handler();
    cluster.crash("b"), cluster.restart("b"), cluster.crash("a");
    three.check_truth(call);
    CHECK(Keeper::handled == 1);
  }
}

TEST_CASE("repeats: a call that was handled is not called undelivered because its repetition is") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    for (const bool durable : {false, true}) {
      CAPTURE(durable);
      Three stopped(seed, durable);
      const auto kept = stopped.cluster.begin_call<Count>("client", "x", Keep{});
      stopped.await_handler();
      REQUIRE(stopped.cluster.erase("c", {"x"}));
      stopped.check_truth(kept);

      Three late(seed, durable);
      const auto hasty = late.cluster.begin_call<Count>("client", "x", Keep{}, 300ms);
      late.await_handler();
      late.cluster.crash("b"), late.cluster.restart("b"), late.cluster.begin_leave("a");
      late.check_truth(hasty);
    }
    Three failed(seed, true);
    const auto first = failed.cluster.begin_call<void>("client", "x", Count{});
    failed.cluster.begin_call<void>("client", "x", Throw{});
    failed.check_truth(first);
  }
}

TEST_CASE("repeats: a call does not wait for one beyond its deadline") {
  Three three(1, false);
  const auto began = three.cluster.now();
  const auto call = three.cluster.begin_call<void>("client", "x", Count{}, 2ms);
  three.cluster.crash("a");
  three.check_truth(call);
  CHECK(three.cluster.now() - began <= 3ms);
}

TEST_CASE("who restarts a durable child hears that its store is away, and the child runs when it is back") {
  Three three(1, true);
  three.cluster.cut_store();
  const auto restarted = three.cluster.restart_child("a", "x");
  REQUIRE_FALSE(restarted);
  CHECK(restarted.error().code == ph::ErrorCode::timeout);
  CHECK(restarted.error().message.starts_with("the store has not answered"));
  three.cluster.heal();
  CHECK(three.cluster.call<void>("client", "x", Count{}));
}

}  // namespace testing_kit_repeats_test
