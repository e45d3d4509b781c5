// A reminder stays until its handler has ended.
#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <numeric>
#include <stdexcept>
#include <string>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_reminders_test {
namespace {

namespace ph = processhub;
using namespace std::chrono_literals;

struct Ring {
  PROCESSHUB_FIELDS()
};
struct Rings {
  PROCESSHUB_FIELDS()
};

/// Rings once a minute. Each ring takes ten seconds.
struct Bell : ph::Worker {
  static void handlers(ph::Handlers<Bell>& h) { h.on<&Bell::ring>().on<&Bell::rings>(); }
  int& state() { return rung; }
  void on_start(ph::StartReason /*why*/) override {
    if (!ctx().recovered()) ctx().remind("ring", ctx().now() + 1s, Ring{});
  }
  ph::Task<> ring(const Ring& /*m*/) {
    ++attempts;
    if (throws_at_once && attempts <= failures) throw std::runtime_error("jammed");
    co_await ctx().sleep(10s);
    if (attempts <= failures) throw std::runtime_error("jammed");
    ++rung;
    ctx().remind("ring", ctx().now() + 1min, Ring{});
  }
  int rings(const Rings& /*m*/) const { return rung; }

  int rung = 0;
  static inline int attempts = 0;
  static inline int failures = 0;
  static inline bool throws_at_once = false;
};

struct Bill {
  int period = 0;
  PROCESSHUB_FIELDS(period)
};

/// Sets the next reminder first. The first three attempts at period 2 fail.
struct Biller : ph::Worker {
  static void handlers(ph::Handlers<Biller>& h) { h.on<&Biller::bill>(); }
  std::vector<int>& state() { return billed; }
  void on_start(ph::StartReason /*why*/) override {
    if (!ctx().recovered()) ctx().remind("bill", ctx().now() + 1s, Bill{1});
  }
  ph::Task<> bill(const Bill& m) {
    ctx().remind("bill", ctx().now() + 1700ms, Bill{m.period + 1});
    co_await ctx().sleep(10ms);
    if (m.period == 2 && ++declined <= 3) throw std::runtime_error("declined");
    billed.push_back(m.period);
  }
  std::vector<int> billed;
  static inline int declined = 0;
};

/// All its reminders are overdue from the start.
struct Debtor : ph::Worker {
  static constexpr int kBills = 600;
  static void handlers(ph::Handlers<Debtor>& h) { h.on<&Debtor::bill>(); }
  std::vector<int>& state() { return billed; }
  void on_start(ph::StartReason /*why*/) override {
    for (int period = 0; period < kBills && !ctx().recovered(); ++period)
      ctx().remind(std::to_string(period), ctx().now() - (kBills - period) * 1ms, Bill{period});
  }
  void bill(const Bill& m) { billed.push_back(m.period); }
  std::vector<int> billed;
};

struct Tower {
  Tower(int failures, bool at_once) {
    Bell::attempts = 0;
    Bell::failures = failures;
    Bell::throws_at_once = at_once;
    cluster.add_nodes({"a"});
    REQUIRE(cluster.ensure("a", {{.id = "bell", .type = "bell", .durable = true}}));
  }
  int rings_after(ph::Duration time) {
    cluster.run_for(time);
    return cluster.call<int>("a", "bell", Rings{}).value();
  }
  ph::testing::Cluster cluster{{.types = ph::WorkerTypes{}.add<Bell>("bell")}};
};

}  // namespace

TEST_CASE("reminders: one whose handler throws is tried again, and the series goes on") {
  for (const bool at_once : {true, false}) {
    CAPTURE(at_once);
    Tower tower(2, at_once);
    CHECK(tower.rings_after(45s) == 1);
    CHECK(tower.rings_after(70s) == 2);
  }
}

TEST_CASE("reminders: a retry does not set back a series that has gone on") {
  Biller::declined = 0;
  ph::testing::Cluster cluster({.types = ph::WorkerTypes{}.add<Biller>("biller")});
  cluster.add_nodes({"a"});
  REQUIRE(cluster.ensure("a", {{.id = "b", .type = "biller", .durable = true}}));
  cluster.run_for(1min);
  auto billed = cluster.worker<Biller>("b")->billed;
  std::ranges::sort(billed);
  REQUIRE(billed.size() > 20);
  for (int period = 1; const int one : billed) CHECK(one == period++);
}

TEST_CASE("reminders: more than one turn takes are due, and all run once, in order") {
  ph::testing::Cluster cluster({.types = ph::WorkerTypes{}.add<Debtor>("debtor")});
  cluster.add_nodes({"a"});
  cluster.run_for(1s);  // a simulated wall clock begins too early for times in the past
  REQUIRE(cluster.ensure("a", {{.id = "d", .type = "debtor", .durable = true}}));
  cluster.run_for(1s);
  std::vector<int> all(Debtor::kBills);
  std::ranges::iota(all, 0);
  CHECK(cluster.worker<Debtor>("d")->billed == all);
}

TEST_CASE("reminders: one that throws six times is a dead letter, and its child lives on") {
  Tower tower(100, true);
  CHECK(tower.rings_after(5min) == 0);
  CHECK(Bell::attempts == 6);
  CHECK(tower.cluster.stats("a").dead_letters == 1);
}

TEST_CASE("reminders: one whose coroutine dies with its node comes again") {
  Tower tower(0, false);
  REQUIRE(tower.rings_after(5s) == 0);
  tower.cluster.crash("a");
  tower.cluster.restart("a");
  CHECK(tower.rings_after(30s) == 1);
  CHECK(Bell::attempts == 2);
}

}  // namespace testing_kit_reminders_test
