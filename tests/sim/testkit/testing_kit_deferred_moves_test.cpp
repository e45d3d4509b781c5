// Worker::may_move in the test kit: a busy worker stays until it is free or its time is up.
#include <doctest/doctest.h>

#include <array>
#include <random>
#include <string>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_deferred_moves_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

struct Play {
  int ms = 0;
  PROCESSHUB_FIELDS(ms)
};

/// Counts the matches that a move has interrupted.
struct Match : ph::Worker {
  explicit Match(int& counter) : interrupted(counter) {}
  static void handlers(ph::Handlers<Match>& h) { h.on<&Match::play>(); }
  int& state() { return played; }
  void play(const Play& m) {
    ++played;
    ++running;
    ctx().after(std::chrono::milliseconds(m.ms), [this] { --running; });
  }
  bool may_move() const override { return running == 0; }
  void on_stop(ph::StopReason reason) override {
    interrupted += running > 0 && reason == ph::StopReason::move;
  }
  int& interrupted;
  int played = 0;
  int running = 0;
};

enum class Kind { cold, hot, durable };
constexpr std::array kKinds{Kind::cold, Kind::hot, Kind::durable};

struct World {
  World(Kind kind, std::vector<std::string> ids, std::uint64_t seed = 1, std::chrono::seconds limit = 60s)
      : cluster({.seed = seed,
                 .types = ph::WorkerTypes{}.add<Match>(
                     "match", [this] { return std::make_unique<Match>(interrupted); }),
                 .config = config(kind, limit)}) {
    cluster.add_nodes({"a", "b"});
    REQUIRE(cluster.settle());
    for (auto& id : ids)
      REQUIRE(*cluster.start("a", {{.id = id, .type = "match", .durable = kind == Kind::durable}}));
    home = cluster.runs_on(ids.front()).front();
    other = home == "a" ? "b" : "a";
  }
  static ph::HubConfig config(Kind kind, std::chrono::seconds limit) {
    ph::HubConfig c;
    c.migration.name = kind == Kind::hot ? "hot_swap" : "cold_swap";
    c.max_move_delay = limit;
    return c;
  }
  /// Returns how long it takes until "m" runs on the other node.
  ph::Duration migrate() {
    const auto began = cluster.now();
    [[maybe_unused]] const auto in_time = cluster.migrate(home, "m", other);
    REQUIRE(cluster.run_until([&] { return cluster.runs_on("m") == std::vector{other}; }, 120s));
    return cluster.now() - began;
  }
  int interrupted = 0;
  ph::testing::Cluster cluster;
  std::string home{};
  std::string other{};
};

}  // namespace

TEST_CASE("may_move: a free worker moves at once, a busy one when it is free") {
  for (const auto kind : kKinds) {
    World w(kind, {"m"});
    CHECK(w.migrate() < 200ms);
    std::swap(w.home, w.other);
    REQUIRE(w.cluster.call<void>("a", "m", Play{20'000}));
    const auto took = w.migrate();
    CHECK(took > 19s);
    CHECK(took < 21s);
    CHECK(w.interrupted == 0);
  }
}

TEST_CASE("may_move: a worker that stays busy moves after max_move_delay") {
  for (const auto kind : kKinds) {
    for (const auto limit : {0s, 30s}) {
      World w(kind, {"m"}, 1, limit);
      REQUIRE(w.cluster.call<void>("a", "m", Play{3'600'000}));
      const auto took = w.migrate();
      CHECK(took >= limit);
      CHECK(took < limit + 1s);
      CHECK(w.cluster.settle());
      CHECK(w.cluster.worker<Match>("m")->played == 1);
    }
  }
}

TEST_CASE("may_move: a leaving node waits for half of drain_timeout, and still hands the state over") {
  World w(Kind::hot, {"m"});
  REQUIRE(w.cluster.call<void>("a", "m", Play{3'600'000}));
  const auto began = w.cluster.now();
  REQUIRE(w.cluster.leave(w.home));
  CHECK(w.cluster.now() - began >= 5s);
  CHECK(w.cluster.now() - began < 7s);
  CHECK(w.cluster.worker<Match>("m")->played == 1);
}

TEST_CASE("may_move: a move that is called off does not use up the time of the next one") {
  World w(Kind::hot, {"m"}, 1, 30s);
  REQUIRE(w.cluster.call<void>("a", "m", Play{3'600'000}));
  CHECK_FALSE(w.cluster.migrate(w.home, "m", w.other));
  REQUIRE(w.cluster.migrate(w.home, "m", w.home));
  w.cluster.run_for(60s);
  CHECK(w.migrate() >= 30s);
}

TEST_CASE("may_move: workers that defer do not keep free ones from their turn") {
  std::vector<std::string> ids(40);
  for (std::size_t i = 0; i < ids.size(); ++i) ids[i] = "m" + std::to_string(i);
  World w(Kind::hot, ids, 1, 600s);
  for (std::size_t i = 0; i < ids.size(); i += 2) REQUIRE(w.cluster.call<void>("a", ids[i], Play{3'600'000}));
  w.cluster.add_node("c", [](ph::HubConfig& config) { config.max_concurrent_moves = 2; });
  w.cluster.run_for(60s);
  for (std::size_t i = 1; i < ids.size(); i += 2)
    CHECK(w.cluster.runs_on(ids[i]) == w.cluster.owners_of(ids[i]));
  CHECK(w.interrupted == 0);
}

TEST_CASE("may_move: no match is interrupted while nodes join and crash on a bad network") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    const std::vector<std::string> ids{"m0", "m1", "m2", "m3", "m4", "m5", "m6", "m7"};
    World w(kKinds[seed % 3], ids, seed);
    w.cluster.faults("loss=0.01 delay_max=5ms worker_turn_max=20ms");
    std::mt19937_64 random(seed);
    for (int step = 0; step < 1'500; ++step) {
      if (step % 300 == 10) w.cluster.add_node("n" + std::to_string(step));
      if (step == 700) w.cluster.crash("n310");
      REQUIRE(w.cluster.cast("a", ids[random() % ids.size()], Play{static_cast<int>(random() % 60)}));
      w.cluster.run_for(3ms);
    }
    w.cluster.faults("loss=0");
    CHECK(w.cluster.settle());
    CHECK(w.interrupted == 0);
  }
}

}  // namespace testing_kit_deferred_moves_test
