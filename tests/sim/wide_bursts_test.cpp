// An input with many receivers is handed out over many turns, loses nothing, and holds its sender back.
#include "core/protocol/turn_shares.hpp"
#include "tests/sim/numbered_messages.hpp"
#include "transport/sim/engine/sim_cluster.hpp"
#include "transport/sim/node/sim_client.hpp"

namespace wide_bursts_test {
namespace {

using namespace numbered_messages;

/// The readers run on `b`. `faults` make its turns short and slow, so that a few readers are many.
struct Audience : testing::Cluster {
  Audience(int size, const std::string& faults)
      : Cluster({.types = WorkerTypes().add<Reader>("reader"), .faults = faults, .trace_lines = 0}) {
    add_node("a", [](HubConfig& config) { config.weight = 0, config.topic_buffer_bytes = 8 << 20; });
    add_node("b");
    REQUIRE(settle());
    REQUIRE(start("a", readers(size)));
    run_for(1s);
  }
  const std::vector<int>& numbers_of(int reader) {
    return worker<Reader>("r" + std::to_string(reader))->tally.numbers;
  }
};

/// The most deliveries to programs and workers that one turn has made.
struct LongestTurn : sim::ClusterObserver {
  void on_effect(const sim::SimNode& /*node*/, const protocol::Effect& effect) override {
    if (holds_alternative<protocol::effect::TopicDelivery>(effect)) ++all, ++present;
  }
  void on_turn(const sim::SimNode& /*node*/) override { most = std::max(most, std::exchange(present, 0)); }

  std::size_t all = 0;
  std::size_t present = 0;
  std::size_t most = 0;
};

}  // namespace

TEST_CASE(
    "wide bursts: a turn keeps to its share, whether the burst comes from a peer, a client or the node") {
  constexpr std::size_t kSubscribers = 100;
  constexpr std::size_t kCount = 3'000;  // more than a client may have waiting
  for (const std::string_view source : {"a", "b", "client"}) {
    CAPTURE(source);
    LongestTurn turns;
    sim::SimCluster cluster({});
    cluster.observe(turns);
    for (const char* name : {"a", "b"}) cluster.add_node(name, {"a", "b"});
    auto& client = cluster.add_client("client", {"b"});
    for (std::uint64_t key = 1; key <= kSubscribers; ++key)
      cluster.node("b").submit(
          protocol::event::SubscribeTopic{protocol::SubscriberKind::program, key, "numbers"});
    cluster.run_for(3s);
    for (std::size_t n = 0; n < kCount; ++n)
      source == "client"
          ? client.publish({"numbers", "m", "x", true})
          : cluster.node(source).submit(protocol::event::PublishTopic{"numbers", "m", "x", true});
    cluster.run_for(3s);
    CHECK(turns.all == kSubscribers * kCount);
    CHECK(turns.most <= protocol::TurnShare::kUsual + kSubscribers);
    CHECK_FALSE(client.has_unconfirmed());
  }
}

TEST_CASE(
    "wide bursts: a node that is behind answers calls, and makes its publishers refuse instead of dropping") {
  Audience cluster(10, "turn_share=2 turn_delay_max=2ms");
  REQUIRE(cluster.start("a", {{.id = "idle", .type = "reader"}}));
  int accepted = 0;
  const auto publishes = [&](int n) {
    return cluster.publish("a", "numbers", Numbered{n, Bytes(10'000, 'x')}, {.reliable = true}).ok();
  };
  for (; accepted < 5'000 && publishes(accepted + 1); ++accepted) cluster.run_for(1ms);
  CHECK(accepted < 5'000);
  CHECK(cluster.call<int>("a", "idle", Numbered{}, 100ms));
  CHECK(std::ssize(cluster.numbers_of(0)) < accepted / 2);
  REQUIRE(cluster.run_until([&] { return std::ssize(cluster.numbers_of(9)) == accepted; }, 60s));
  cluster.run_for(1s);
  for (int reader = 0; reader < 10; ++reader) CHECK(cluster.numbers_of(reader) == up_to(accepted));
  CHECK(cluster.stats("b").topics_missed == 0);
}

TEST_CASE("wide bursts: workers that move during a burst get all of it, though no history has it") {
  constexpr int kCount = 300;
  for (const bool leaves : {false, true}) {
    CAPTURE(leaves);
    Audience cluster(10, "turn_share=2 turn_delay_max=2ms");
    for (int n = 1; n <= kCount; ++n)
      REQUIRE(cluster.publish("a", "numbers", Numbered{n, Bytes(20'000, 'x')}, {.reliable = true}));
    cluster.run_for(300ms);
    cluster.add_node("c");
    cluster.run_for(300ms);
    REQUIRE(std::ssize(cluster.numbers_of(0)) < kCount / 2);
    if (leaves) REQUIRE(cluster.leave("b"));
    cluster.run_for(10s);
    CHECK_FALSE(cluster.children_on("c").empty());
    for (int reader = 0; reader < 10; ++reader) CHECK(cluster.numbers_of(reader) == up_to(kCount));
  }
}

TEST_CASE("wide bursts: no later message overtakes a broadcast that takes many turns") {
  for (const std::string from : {"a", "b"}) {
    CAPTURE(from);
    Audience cluster(20, "turn_share=3 turn_delay_max=2ms");
    for (int n = 1; n <= 4; ++n) REQUIRE(cluster.broadcast(from, "readers", Numbered{n}));
    for (int reader = 0; reader < 20; ++reader) {
      REQUIRE(cluster.cast(from, "r" + std::to_string(reader), Numbered{5}));
      cluster.run_for(1ms);
    }
    cluster.run_for(1s);
    for (int reader = 0; reader < 20; ++reader) CHECK(cluster.numbers_of(reader) == up_to(5));
  }
}

}  // namespace wide_bursts_test
