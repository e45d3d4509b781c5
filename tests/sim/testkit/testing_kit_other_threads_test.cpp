// Blocking work, completions, handles and other libraries' awaitables, in virtual time.
#include <doctest/doctest.h>

#include <vector>

#include "processhub/testing.hpp"
#include "tests/support/io_worker.hpp"

namespace testing_kit_other_threads_test {

using namespace io_worker;
using namespace std::chrono_literals;

namespace {

ph::HubConfig hot() {
  ph::HubConfig config;
  config.migration.name = "hot_swap";
  return config;
}

struct World {
  explicit World(ph::HubConfig config = hot(), ph::ChildSpec spec = {}, std::uint64_t seed = 1)
      : cluster({.seed = seed, .types = types_for(outside), .config = std::move(config)}) {
    cluster.add_nodes({"a", "b"});
    REQUIRE(cluster.settle());
    spec.id = "w";
    spec.type = "io";
    REQUIRE(*cluster.start("a", {spec}));
    home = cluster.runs_on("w").front();
    other = home == "a" ? "b" : "a";
  }
  ph::testing::Pending<std::string> begin(Way way) {
    auto call = cluster.begin_call(other, "w", Fetch{way}, 30s);
    cluster.run_for(10ms);
    return call;
  }
  ph::Result<std::string> await(const ph::testing::Pending<std::string>& call) {
    REQUIRE(cluster.run_until([&] { return call.ready(); }, 30s));
    return call.result();
  }
  Outside outside;
  ph::testing::Cluster cluster;
  std::string home{};
  std::string other{};
};

/// An awaitable of the program's own, which another handler resumes.
struct Gate {
  std::coroutine_handle<> waiting{};
  auto operator co_await() {
    struct Await : std::suspend_always {
      Gate& gate;
      void await_suspend(std::coroutine_handle<> handle) { gate.waiting = handle; }
    };
    return Await{{}, *this};
  }
};
struct Pass {
  PROCESSHUB_FIELDS()
};
struct Open {
  PROCESSHUB_FIELDS()
};
struct Gatekeeper : ph::Worker {
  explicit Gatekeeper(std::shared_ptr<int> token) : alive(std::move(token)) {}
  static void handlers(ph::Handlers<Gatekeeper>& h) { h.on<&Gatekeeper::pass>().on<&Gatekeeper::open>(); }
  ph::Task<> pass(const Pass&) {
    co_await std::suspend_never{};
    co_await gate;
    ++passed;
  }
  int open(const Open&) {
    gate.waiting.resume();
    return passed;
  }
  std::shared_ptr<int> alive;
  Gate gate{};
  int passed = 0;
};

}  // namespace

TEST_CASE("other threads: each kind of wait continues as a turn, also in a durable worker") {
  for (const bool durable : {false, true}) {
    World w(hot(), {.durable = durable});
    for (const auto way : {Way::foreign, Way::completion}) {
      const auto call = w.begin(way);
      w.outside.take()("text");
      CHECK(*w.await(call) == "text");
    }
    const auto call = w.begin(Way::future);
    w.outside.promise.complete(std::string("promised"));
    CHECK(*w.await(call) == "promised");
    CHECK(*w.await(w.begin(Way::future)) == "promised");
    CHECK(*w.await(w.begin(Way::blocking)) == "...");
    CHECK(*w.await(w.begin(Way::throwing)) == "no route");
    w.cluster.crash(w.home);
    CHECK(w.cluster.settle());
    CHECK(*w.cluster.call(w.other, "w", Subscribe{}) == (durable ? 6 : 0));
  }
}

TEST_CASE("other threads: blocking work takes virtual time, the same for the same seed") {
  const auto history = [] {
    World w;
    w.cluster.faults("worker_blocking_min=2s worker_blocking_max=3s");
    const auto began = w.cluster.now();
    CHECK(w.await(w.begin(Way::blocking)));
    CHECK(w.cluster.now() - began >= 2s);
    return w.cluster.trace_hash();
  };
  CHECK(history() == history());
}

TEST_CASE("other threads: a completion that is dropped, late or called twice") {
  World w;
  auto call = w.begin(Way::completion);
  w.outside.take();
  CHECK(w.await(call).error().code == ph::ErrorCode::no_reply);
  CHECK(w.await(w.begin(Way::completion_with_timeout)).error().code == ph::ErrorCode::timeout);
  w.outside.take()("late");
  call = w.begin(Way::completion_with_timeout);
  const auto done = w.outside.take();
  done("first");
  done("second");
  CHECK(*w.await(call) == "first");
  w.cluster.run_for(1s);
  CHECK(*w.cluster.call("a", "w", Subscribe{}) == 3);
}

TEST_CASE("other threads: blocking work, completions and posts are refused beyond their limits") {
  auto config = hot();
  config.blocking_threads = config.blocking_queue = 1;
  config.mailbox_limit = 2;
  World w(config);
  w.cluster.faults("worker_blocking_min=1s");
  for (const auto way : {Way::blocking, Way::completion}) {
    const std::vector calls{w.begin(way), w.begin(way), w.begin(way)};
    CHECK(calls[2].result().error().code == ph::ErrorCode::overloaded);
    while (w.outside.has_open()) w.outside.take()("text");
    CHECK((w.await(calls[0]) && w.await(calls[1])));
  }
  CHECK(w.await(w.begin(Way::blocking)));
  REQUIRE(w.cluster.call("a", "w", Subscribe{}));
  const auto handle = w.outside.handle();
  CHECK((handle.post([] {}) && handle.post([] {})));
  CHECK_FALSE(handle.post([] {}));
  CHECK_FALSE(handle.ended());
  w.cluster.run_for(10ms);
  CHECK(handle.post([] {}));
}

TEST_CASE("other threads: a stopped worker's object stays only while an operation may write into it") {
  for (const auto way : {Way::foreign, Way::completion}) {
    for (const bool crashes : {false, true}) {
      World w;
      const auto call = w.begin(way);
      crashes ? w.cluster.crash(w.home) : static_cast<void>(w.cluster.stop("a", {"w"}));
      CHECK(w.outside.objects == (way == Way::foreign ? 1 : 0));
      w.outside.take()(std::string(200, 'x'));
      CHECK(w.cluster.run_until([&] { return w.outside.objects == 0; }, 100ms));
      CHECK_FALSE(w.await(call));
    }
  }
}

TEST_CASE("other threads: an awaitable that another handler resumes continues inside that handler") {
  const auto token = std::make_shared<int>();
  ph::testing::Cluster cluster({.types = ph::WorkerTypes{}.add<Gatekeeper>(
                                    "gate", [&] { return std::make_unique<Gatekeeper>(token); })});
  cluster.add_node("a");
  REQUIRE(cluster.settle());
  REQUIRE(*cluster.start("a", {{.id = "g", .type = "gate"}}));
  REQUIRE(cluster.cast("a", "g", Pass{}));
  CHECK(*cluster.call<int>("a", "g", Open{}) == 1);
  REQUIRE(cluster.cast("a", "g", Pass{}));
  cluster.run_for(10ms);
  REQUIRE(*cluster.stop("a", {"g"}));
  CHECK(token.use_count() == 1);
}

TEST_CASE("other threads: every function that post() accepts is in the state after a move") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    World w(hot(), {.durable = seed % 2 == 0}, seed);
    REQUIRE(w.cluster.call("a", "w", Subscribe{}));
    const auto handle = w.outside.handle();
    auto* const worker = w.cluster.worker<IoWorker>("w");
    int accepted = 0;
    w.cluster.begin_leave(w.home);
    REQUIRE(w.cluster.run_until(
        [&] {
          for (int i = 0; i < 2 && accepted < 50'000; ++i)
            accepted += handle.post([worker] { ++worker->state(); });
          return handle.ended();
        },
        20s));
    CHECK(*w.cluster.call(w.other, "w", Subscribe{}) == accepted);
  }
}

TEST_CASE("other threads: a handle keeps its worker from being passivated") {
  World w(hot(), {.passivate_after = 1s});
  REQUIRE(w.cluster.call("a", "w", Subscribe{}));
  w.cluster.run_for(5s);
  CHECK(w.outside.objects == 1);
  w.outside.set_handle({});
  w.cluster.run_for(5s);
  CHECK(w.outside.objects == 0);
}

}  // namespace testing_kit_other_threads_test
