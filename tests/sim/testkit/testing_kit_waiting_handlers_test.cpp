// A join, a leave and a short outage of the store destroy no waiting handler, and workers move all the same.
#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_waiting_handlers_test {
namespace {

namespace ph = processhub;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

// clang-format off
struct Work   { milliseconds time{}; PROCESSHUB_FIELDS(time) };
struct Watch  { PROCESSHUB_FIELDS() };
struct Finish { PROCESSHUB_FIELDS() };
// clang-format on

struct Job : ph::Worker {
  static void handlers(ph::Handlers<Job>& h) { h.on<&Job::work>().on<&Job::watch>().on<&Job::finish>(); }
  int& state() { return steps; }
  ph::Task<int> work(const Work& m) {
    ++steps;
    co_await ctx().sleep(m.time);
    co_return ++steps;
  }
  void watch(const Watch& /*m*/, ph::Reply<int> reply) { watchers.push_back(std::move(reply)); }
  void finish(const Finish& /*m*/) {
    for (auto& reply : std::exchange(watchers, {})) reply(steps);
  }
  int steps = 0;
  std::vector<ph::Reply<int>> watchers{};
};

/// Twelve workers, whose ids begin with `kind`, on the nodes a and b.
struct Jobs {
  Jobs(const std::string& migration, const std::string& kind)
      : cluster({.types = ph::WorkerTypes{}.add<Job>("exclusive").add<Job>("reentrant").add<Job>("volatile"),
                 .config = ph::HubConfig::from_text("migration = " + migration +
                                                    "\nmax_move_delay = 1m\n"
                                                    "[entity.exclusive]\ndurable = true\n"
                                                    "[entity.reentrant]\ndurable = true\nreentrant = true\n"
                                                    "[entity.volatile]\ndurable = false\n")
                               .value(),
                 .trace_lines = 0}) {
    cluster.add_nodes({"a", "b"});
    REQUIRE(cluster.settle());
    for (int i = 0; i < 12; ++i) {
      const auto& id = ids.emplace_back(kind + std::to_string(i));
      if (kind == "child-") REQUIRE(cluster.ensure("a", {{.id = id, .type = "reentrant", .durable = true}}));
      REQUIRE(cluster.call<int>("a", id, Work{}));
    }
    REQUIRE(!cluster.children_on("b").empty());
  }
  void call_all(const auto& message, milliseconds timeout = 5min) {
    for (const auto& id : ids) calls.push_back(cluster.begin_call<int>("a", id, message, timeout));
    cluster.run_for(100ms);
  }
  /// Waits for all calls.
  std::ptrdiff_t failed() {
    for (const auto& call : calls) REQUIRE(cluster.run_until([&] { return call.ready(); }, 6min));
    CHECK(cluster.check());
    return std::ranges::count_if(std::exchange(calls, {}), [](const auto& call) { return !call.result(); });
  }
  bool some_have_moved() {
    call_all(Work{});
    return failed() == 0 && !cluster.children_on("c").empty();
  }
  ph::testing::Cluster cluster;
  std::vector<std::string> ids{};
  std::vector<ph::testing::Pending<int>> calls{};
};

void with_each(const std::vector<std::string>& kinds, const auto& test) {
  for (const std::string migration : {"cold_swap", "hot_swap"}) {
    for (const auto& kind : kinds) {
      CAPTURE(migration);
      CAPTURE(kind);
      Jobs jobs(migration, kind);
      test(jobs);
    }
  }
}

}  // namespace

TEST_CASE("waiting handlers: a join waits for them") {
  with_each({"exclusive/", "reentrant/", "child-"}, [](Jobs& jobs) {
    jobs.call_all(Work{20s});
    jobs.cluster.add_node("c");
    CHECK(jobs.failed() == 0);
    jobs.cluster.run_for(6s);
    CHECK(jobs.some_have_moved());
  });
}

TEST_CASE("waiting handlers: a leave waits for them") {
  with_each({"exclusive/", "reentrant/", "volatile/", "child-"}, [](Jobs& jobs) {
    jobs.call_all(Work{8s});
    CHECK(jobs.cluster.leave("b"));
    CHECK(jobs.failed() == 0);
  });
}

TEST_CASE("waiting handlers: calls and sent messages are handled while a move waits") {
  with_each({"reentrant/", "child-"}, [](Jobs& jobs) {
    jobs.call_all(Watch{}, 50s);
    jobs.cluster.add_node("c");
    for (int second = 0; second < 30; ++second) {
      jobs.call_all(Work{}, 5s);
      jobs.cluster.run_for(900ms);
    }
    for (const auto& id : jobs.ids) REQUIRE(jobs.cluster.send("a", id, Finish{}));
    CHECK(jobs.failed() == 0);
  });
}

TEST_CASE("waiting handlers: a worker moves under calls that always overlap") {
  for (const auto& times : {std::pair(2'500ms, 10), std::pair(12'000ms, 100)}) {
    with_each({"reentrant/", "child-"}, [&](Jobs& jobs) {
      for (int second = 0; second < times.second; ++second) {
        jobs.call_all(Work{times.first});
        if (second == 0) jobs.cluster.add_node("c");
        jobs.cluster.run_for(900ms);
      }
      CHECK(!jobs.cluster.children_on("c").empty());
      CHECK(jobs.failed() == 0);
    });
  }
}

TEST_CASE("waiting handlers: a node leaves under calls that always overlap") {
  with_each({"reentrant/", "child-"}, [](Jobs& jobs) {
    jobs.call_all(Work{4s});
    const auto left = jobs.cluster.begin_leave("b");
    for (int second = 0; second < 14; ++second) {
      jobs.cluster.run_for(900ms);
      jobs.call_all(Work{4s});
    }
    CHECK(left.result().ok());
    CHECK(jobs.failed() == 0);
  });
}

TEST_CASE("waiting handlers: with cold_swap one that never ends holds up no join or leave for ever") {
  for (const std::string kind : {"exclusive/", "child-"}) {
    Jobs jobs("cold_swap", kind);
    jobs.call_all(Watch{});
    const auto ended = [&] {
      return std::ranges::count_if(jobs.calls, [](const auto& c) { return c.ready(); });
    };
    jobs.cluster.add_node("c");
    jobs.cluster.run_for(90s);
    CHECK(ended() == 0);
    jobs.cluster.run_for(20s);
    CHECK(ended() > 0);
    CHECK(jobs.cluster.leave("b"));
  }
}

TEST_CASE("waiting handlers: they outlast a short outage of the store, on all nodes or on one") {
  for (const std::string node : {"", "b"}) {
    Jobs jobs("cold_swap", "exclusive/");
    jobs.cluster.run_for(12s);
    jobs.call_all(Work{15s});
    jobs.cluster.cut_store(node);
    jobs.cluster.run_for(8s);
    jobs.cluster.heal();
    CHECK(jobs.failed() == 0);
  }
}

TEST_CASE("waiting handlers: they keep no worker on a node that has lost the store") {
  with_each({"exclusive/", "child-"}, [](Jobs& jobs) {
    const auto id = jobs.cluster.children_on("b").front();
    jobs.cluster.begin_call<int>("a", id, Watch{}, 5min);
    jobs.cluster.run_for(100ms);
    jobs.cluster.cut_store("b");
    jobs.cluster.run_for(25s);
    CHECK(jobs.cluster.call<int>("a", id, Work{}));
  });
}

}  // namespace testing_kit_waiting_handlers_test
