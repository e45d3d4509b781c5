// A durable child whose handler throws: all else that it had handled counts once, whatever the store had by
// then.
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_undo_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

// clang-format off
/// "!" throws, "-NAME" forgets a reminder; all but "!" is noted.
struct Word   { std::string text{};                                           PROCESSHUB_FIELDS(text) };
struct Remind { std::string name{}; std::int64_t ms = 0; std::string text{};  PROCESSHUB_FIELDS(name, ms, text) };
struct Tell   { std::vector<std::string> texts{};                             PROCESSHUB_FIELDS(texts) };
struct Look   {                                                               PROCESSHUB_FIELDS() };
// clang-format on

struct Diary : ph::Worker {
  static void handlers(ph::Handlers<Diary>& h) {
    h.on<&Diary::word>().on<&Diary::remind>().on<&Diary::tell>().on<&Diary::look>();
  }
  void on_start(ph::StartReason /*why*/) override {
    ++lives;
    ctx().subscribe("words");
    if (!ctx().recovered()) noted += "^";
  }
  std::string& state() { return noted; }
  std::string word(const Word& m) {
    if (m.text == "!") throw std::runtime_error("told to");
    if (m.text.starts_with('-')) ctx().forget_reminder(m.text.substr(1));
    return noted += m.text;
  }
  void remind(const Remind& m) {
    ctx().remind(m.name, ctx().now() + std::chrono::milliseconds(m.ms), Word{m.text});
  }
  void tell(const Tell& m) {
    for (const auto& text : m.texts) ctx().publish("words", Word{text}, {.reliable = true});
  }
  std::string look(const Look& /*m*/) const { return noted; }
  std::string noted;
  static inline int lives = 0;
};

struct World {
  explicit World(std::uint64_t seed, bool rebuild = false)
      : cluster({.seed = seed, .types = ph::WorkerTypes{}.add<Diary>("diary"), .rebuild_workers = rebuild}) {
    cluster.add_nodes({"a"});
    Diary::lives = 0;
    REQUIRE(cluster.ensure("a", {{.id = "d", .type = "diary", .durable = true}}));
  }
  void remind(const Remind& which) { REQUIRE(cluster.call<void>("a", "d", which)); }
  ph::testing::Pending<std::string> say(const char* text) {
    return cluster.begin_call<std::string>("a", "d", Word{text}, 30s);
  }
  std::string noted() {
    cluster.run_for(5s);
    const auto all = cluster.call<std::string>("a", "d", Look{}, 20s);
    REQUIRE_MESSAGE(all.ok(), all.error().message);
    return *all;
  }
  ph::testing::Cluster cluster;
};

constexpr std::uint64_t kSeeds = 20;  // the store is quicker in some, the worker in others

}  // namespace

TEST_CASE("undo: a call is answered, however many behind it throw") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    World world(seed);
    const auto good = world.say("a");
    const std::vector bad{world.say("!"), world.say("!"), world.say("!")};
    CHECK(world.noted() == "^a");
    CHECK_MESSAGE(good.result().ok(), good.result().error().message);
    for (const auto& call : bad) CHECK(call.result().error().code == ph::ErrorCode::worker_crashed);
  }
}

TEST_CASE("undo: a reminder counts once when a message behind it throws") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    World world(seed);
    world.remind({"r", 1'000, "r"});
    world.cluster.cut_store();
    const auto before = world.say("a");  // its save is under way, so that of the reminder is not
    world.cluster.run_for(1'500ms);
    const auto bad = world.say("!");
    world.cluster.run_for(100ms);
    world.cluster.heal();
    const auto noted = world.noted();
    CHECK_MESSAGE((noted == "^ar" || noted == "^ra"), noted);
    CHECK((before.result().ok() && !bad.result().ok()));
  }
}

TEST_CASE("undo: a reminder that throws holds up neither those before it nor those behind it") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    World world(seed);
    for (const auto& one : {Remind{"z", 1'000, "a"}, Remind{"y", 2'000, "!"}, Remind{"x", 3'000, "b"}})
      world.remind(one);
    if (seed % 2 == 0) {  // all are due at once, in a life that has saved nothing
      world.cluster.crash("a");
      world.cluster.run_for(5s);
      world.cluster.restart("a");
      --Diary::lives;
    }
    CHECK(world.noted() == "^ab");
    world.cluster.run_for(2min);
    CHECK(world.noted() == "^ab");
    CHECK(Diary::lives == 7);  // it was tried six times
  }
}

TEST_CASE("undo: of reliable publications the one that throws is left out, and the others count once") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    World world(seed);
    REQUIRE(world.cluster.call<void>("a", "d", Tell{{"a", "b", "!", "c", "!", "d"}}));
    CHECK(world.noted() == "^abcd");
    CHECK(Diary::lives == 3);
  }
}

TEST_CASE("reminders: one takes back another that is due with it") {
  World world(1);
  world.remind({"a", 2'000, "-z"});
  world.remind({"z", 1'000, "-a"});
  world.cluster.crash("a");
  world.cluster.run_for(5s);
  world.cluster.restart("a");
  CHECK(world.noted() == "^-a");
}

TEST_CASE("recovered: an object that is made from the state of the one before knows it") {
  World world(1, true);
  CHECK(world.cluster.call<std::string>("a", "d", Word{"a"}).value() == "^a");
  CHECK(world.noted() == "^a");
  CHECK(Diary::lives > 1);
}

}  // namespace testing_kit_undo_test
