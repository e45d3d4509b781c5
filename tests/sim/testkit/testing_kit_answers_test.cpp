// send_for_answer: the outcome of a sent message comes back exactly once.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "processhub/send_answer.hpp"
#include "processhub/testing.hpp"

namespace testing_kit_answers_test {

namespace ph = processhub;
using namespace std::chrono_literals;
using Log = std::vector<std::string>;

// clang-format off
struct Ask   { using ph_answer = void; std::string to{}; std::string message{}; std::vector<int> amounts{}; PROCESSHUB_FIELDS(to, message, amounts) };
struct Heard { using ph_answer = Log; PROCESSHUB_FIELDS() };
struct Plain { using ph_answer = int; int by = 0; PROCESSHUB_FIELDS(by) };
struct Whole { using ph_answer = int; int by = 0; PROCESSHUB_FIELDS(by) };
struct Slow  { using ph_answer = int; int by = 0; PROCESSHUB_FIELDS(by) };
struct Huge  { using ph_answer = std::string; int by = 0; PROCESSHUB_FIELDS(by) };
struct Tick  { using ph_answer = void; PROCESSHUB_FIELDS() };
// clang-format on

struct Asker : ph::Worker {
  static void handlers(ph::Handlers<Asker>& h) {
    h.on<&Asker::ask>().on<&Asker::answered>().on<&Asker::heard>();
  }
  Log& state() { return log; }
  void ask(const Ask& m) {
    for (const int by : m.amounts)
      ctx().send_for_answer_raw(m.to, m.message, ph::encode(Plain{by}), std::to_string(by));
  }
  void answered(const ph::SendAnswer& m) {
    const auto total = m.result<int>();
    log.push_back(
        m.label + '=' +
        (total ? std::to_string(*total) : total.error().reason + std::string(to_string(total.error().code))));
  }
  Log heard(const Heard& /*m*/) const { return log; }
  Log log{};
};

/// Each handler changes the total before it checks.
struct Account : ph::Worker {
  static void handlers(ph::Handlers<Account>& h) {
    h.on<&Account::plain>().on<&Account::whole>(ph::transactional).on<&Account::slow>(ph::transactional);
    h.on<&Account::huge>().on<&Account::tick>();
  }
  int& state() { return total; }
  ph::Result<int> plain(const Plain& m) {
    if (m.by == 13) throw std::runtime_error("unlucky");
    total += m.by;
    return m.by < 0 ? ph::Error::of("no_", "") : ph::Result<int>(total);
  }
  ph::Result<int> whole(const Whole& m) { return plain({m.by}); }
  ph::Task<ph::Result<int>> slow(const Slow& m) {
    co_await ctx().sleep(100ms);
    co_return plain({m.by});
  }
  std::string huge(const Huge& /*m*/) { return std::string(2 << 20, 'x'); }
  void tick(const Tick& /*m*/) { ctx().send_for_answer(ctx().id(), Plain{}, "label"); }
  int total = 0;
};

struct World {
  explicit World(std::uint64_t seed = 1)
      : cluster({.seed = seed,
                 .types = ph::WorkerTypes()
                              .entity<Asker>("asker", {.durable = true})
                              .entity<Account>("account", {.durable = true}),
                 .config = ph::HubConfig::from_text("send_attempts = 20\nsend_backoff = 1ms").value()}) {
    cluster.add_nodes({"a", "b"});
    REQUIRE(cluster.settle());
    REQUIRE(cluster.start("a", {{.id = "child", .type = "account", .durable = true}}));
  }
  Log heard() {
    CHECK(cluster.run_until([&] { return cluster.waiting_messages().empty(); }, 10min));
    CHECK(cluster.check());
    return cluster.call("a", "asker/1", Heard{}, 30s).value();
  }
  ph::testing::Cluster cluster;
};

TEST_CASE("answers to sent messages: an error is an answer, and undoes only a transactional handler") {
  for (std::uint64_t seed = 1; seed <= 24; ++seed) {
    CAPTURE(seed);
    World world(seed);
    const std::string message = std::array{"plain", "whole", "slow"}.at(seed % 3);
    REQUIRE(world.cluster.call("a", "asker/1",
                               Ask{seed % 2 == 0 ? "child" : "account/1", message, {5, -1, 2, -2, 1}}));
    if (seed > 6) {
      world.cluster.run_for(seed * seed * 40us);
      for (const auto* node : {"a", "b"}) world.cluster.crash(node);
      for (const auto* node : {"a", "b"}) world.cluster.restart(node);
    }
    CHECK(world.heard() == (message == "plain" ? Log{"5=5", "-1=no_invalid", "2=6", "-2=no_invalid", "1=5"}
                                               : Log{"5=5", "-1=no_invalid", "2=7", "-2=no_invalid", "1=8"}));
    CHECK(world.cluster.dead_letters().empty());
  }
}

TEST_CASE("answers to sent messages: an exception is a failed attempt, and too large an answer is an error") {
  World world;
  REQUIRE(world.cluster.call("a", "asker/1", Ask{"account/1", "plain", {13, 1}}));
  REQUIRE(world.cluster.call("a", "asker/1", Ask{"account/1", "huge", {0}}));
  CHECK(world.heard() == Log{"1=1", "0=no_reply"});
  CHECK(world.cluster.dead_letters().size() == 1);
  const auto without_handler = world.cluster.call("a", "account/1", Tick{});
  CHECK(without_handler.error().message.find("a handler for ph::SendAnswer") != std::string::npos);
}

}  // namespace testing_kit_answers_test
