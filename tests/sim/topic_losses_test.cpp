// Accepted = delivered + reported as missed: for programs, workers and clients, at each place that can drop.
#include <doctest/doctest.h>

#include <numeric>

#include "processhub/testing.hpp"
#include "transport/sim/engine/sim_cluster.hpp"
#include "transport/sim/node/sim_client.hpp"

namespace topic_losses_test {
namespace {

using namespace processhub;
using namespace std::chrono_literals;

struct Item {
  int n = 0;
  Bytes padding{};
  PROCESSHUB_FIELDS(n, padding)
};
struct Block {
  int ms = 0;
  PROCESSHUB_FIELDS(ms)
};
struct Burst {
  int count = 0;
  PROCESSHUB_FIELDS(count)
};
struct Look {
  PROCESSHUB_FIELDS()
};
struct Seen {
  std::vector<int> numbers{};
  std::vector<Missed> losses{};
  std::uint64_t repeated = 0;
  PROCESSHUB_FIELDS(numbers, losses, repeated)
};

class Board : public Worker {
 public:
  static void handlers(Handlers<Board>& h) {
    h.on<&Board::item>().on<&Board::missed>().on<&Board::burst>().on<&Board::block>(exclusive);
    h.on<&Board::look>();
  }
  Seen& state() { return seen; }
  void on_start(StartReason /*reason*/) override { subscribe(); }
  Seen seen{};

 protected:
  void subscribe() { ctx().subscribe("news.>"); }

 private:
  Seen look(Look /*unused*/) {
    seen.numbers.push_back(0);  // so that an entity has something to save
    return seen;
  }
  void item(const Item& m) {
    seen.numbers.push_back(m.n);
    seen.repeated += ctx().topic()->missed;
  }
  void missed(const Missed& loss) { seen.losses.push_back(loss); }
  void burst(const Burst& m) {
    for (int n = 1; n <= m.count; ++n)
      ctx().publish("news.x", Item{n, Bytes(10'000, 'x')}, {.reliable = true});
  }
  Task<> block(Block m) { co_await ctx().sleep(std::chrono::milliseconds(m.ms)); }
};

class LateBoard : public Board {
 public:
  void on_start(StartReason /*reason*/) override {
    ctx().after(500ms, [this] { subscribe(); });
  }
};

class TwoStepBoard : public LateBoard {
 public:
  void on_start(StartReason reason) override {
    ctx().subscribe("first");
    LateBoard::on_start(reason);
  }
};

class SlowBoard : public Worker {
 public:
  static void handlers(Handlers<SlowBoard>& h) { h.on<&SlowBoard::item>(exclusive).on<&SlowBoard::missed>(); }
  void on_start(StartReason /*reason*/) override { ctx().subscribe("news.>"); }
  Seen seen{};

 private:
  Task<> item(Item m) {
    seen.numbers.push_back(m.n);
    co_await ctx().sleep(20ms);
  }
  void missed(const Missed& loss) { seen.losses.push_back(loss); }
};

/// As a worker of release 0.4.
class RawBoard : public Worker {
 public:
  static void handlers(Handlers<RawBoard>& h) { h.on<&RawBoard::block>(exclusive).on_raw<&RawBoard::raw>(); }
  void on_start(StartReason /*reason*/) override { ctx().subscribe("news.>"); }
  std::vector<std::string> names{};

 private:
  Task<> block(Block m) { co_await ctx().sleep(std::chrono::milliseconds(m.ms)); }
  Result<Bytes> raw(std::string_view name, std::string_view /*body*/) {
    return names.emplace_back(name), Bytes();
  }
};

std::uint64_t exact_sum(const std::vector<Missed>& losses) {
  return std::accumulate(
      losses.begin(), losses.end(), std::uint64_t{0},
      [](std::uint64_t sum, const Missed& loss) { return sum + (loss.exact ? loss.count : 0); });
}

std::vector<int> up_to(int last) {
  std::vector<int> numbers(static_cast<std::size_t>(last));
  std::iota(numbers.begin(), numbers.end(), 1);
  return numbers;
}

struct Bus : testing::Cluster {
  explicit Bus(const std::function<void(HubConfig&)>& adjust = [](HubConfig&) {}) : Cluster(options(adjust)) {
    add_nodes({"a", "b", "c"});
    REQUIRE(settle());
  }
  static testing::ClusterOptions options(const std::function<void(HubConfig&)>& adjust) {
    testing::ClusterOptions options;
    options.types.add<Board>("board")
        .add<LateBoard>("late")
        .add<TwoStepBoard>("two_step")
        .add<SlowBoard>("slow")
        .add<RawBoard>("raw")
        .entity<Board>("sleeper", {.durable = true, .idle = 1s});
    options.config.migration.name = "hot_swap";
    adjust(options.config);
    return options;
  }
  void start_on(const std::string& node, const std::string& type = "board", const std::string& id = "w") {
    REQUIRE(start("a", {{.id = id, .type = type}}));
    REQUIRE(migrate("a", id, node));
    run_for(1s);
  }
  void publish_next(int count, bool reliable = true, std::size_t size = 0) {
    for (; count > 0; --count)
      REQUIRE(publish("a", "news.x", Item{++last, Bytes(size, 'x')}, {.reliable = reliable}));
  }
  const Seen& seen() { return worker<Board>("w")->seen; }

  int last = 0;
};

}  // namespace

TEST_CASE("topic losses: a full mailbox reports what it drops, without a later publication") {
  for (const char* policy : {"reject", "drop_oldest"}) {
    CAPTURE(policy);
    Bus bus([&](HubConfig& config) { config.mailbox_limit = 10, config.mailbox_policy = policy; });
    bus.start_on("b");
    bus.start_on("b", "raw", "r");
    for (const char* id : {"w", "r"}) REQUIRE(bus.cast("a", id, Block{1'000}));
    bus.run_for(100ms);
    bus.publish_next(50);
    bus.run_for(2s);
    CHECK(bus.seen().numbers.size() == 10);
    CHECK(exact_sum(bus.seen().losses) == 40);
    CHECK(bus.worker<RawBoard>("r")->names == std::vector<std::string>(10, "item"));
    bus.publish_next(1);
    bus.run_for(100ms);
    CHECK(bus.seen().repeated == 40);
  }
}

TEST_CASE("topic losses: reports reach a worker while it is overloaded, and leave room for publications") {
  for (const char* policy : {"reject", "drop_oldest"}) {
    CAPTURE(policy);
    Bus bus([&](HubConfig& config) { config.mailbox_limit = 10, config.mailbox_policy = policy; });
    bus.start_on("b", "slow");
    for (int left = 300; left > 0; --left) bus.publish_next(10), bus.run_for(10ms);
    const auto& seen = bus.worker<SlowBoard>("w")->seen;
    CHECK(seen.losses.size() >= 5);
    CHECK(seen.numbers.size() >= 100);
  }
}

TEST_CASE(
    "topic losses: a pattern that comes late is reported exactly, also after two quick restarts or moves") {
  for (const bool moves : {false, true}) {
    Bus bus;
    bus.start_on("b", "two_step");
    for (const char* node : {"c", "a"}) {
      REQUIRE((moves ? bus.migrate("a", "w", node).ok() : bus.restart_child("b", "w").ok()));
      bus.run_for(50ms);
      bus.publish_next(5);
      bus.run_for(50ms);
    }
    bus.run_for(1s);
    CHECK(exact_sum(bus.worker<TwoStepBoard>("w")->seen.losses) == 10);
  }
}

TEST_CASE("topic losses: a worker that moves on after a takeover, before it has subscribed, is notified") {
  Bus bus;
  bus.start_on("b", "late");
  bus.crash("b");
  REQUIRE(bus.run_until([&] { return !bus.runs_on("w").empty(); }, 10s));
  bus.run_for(50ms);
  REQUIRE(bus.migrate("a", "w", bus.runs_on("w").at(0) == "a" ? "c" : "a"));
  bus.run_for(2s);
  CHECK(bus.worker<LateBoard>("w")->seen.losses == std::vector{Missed{.reliable = true}});
}

TEST_CASE("topic losses: waiting publications and reports move with their worker, whatever the history has") {
  Bus bus([](HubConfig& config) { config.mailbox_limit = 20; });
  bus.start_on("b");
  REQUIRE(bus.cast("a", "w", Block{1'000}));
  bus.run_for(100ms);
  bus.publish_next(10, false);
  bus.publish_next(15, true, 900'000);
  bus.run_for(500ms);
  REQUIRE(bus.migrate("a", "w", "c"));
  bus.run_for(2s);
  CHECK(bus.seen().numbers == up_to(20));
  REQUIRE(bus.seen().losses.size() == 1);
  CHECK(exact_sum(bus.seen().losses) == 5);
}

TEST_CASE("topic losses: a worker that subscribes some time after its start loses nothing in a move") {
  Bus bus;
  bus.start_on("b", "late");
  for (const char* node : {"c", "a", "b"}) {
    REQUIRE(bus.migrate("a", "w", node));
    for (int left = 10; left > 0; --left) bus.publish_next(1), bus.run_for(100ms);
  }
  CHECK(bus.worker<LateBoard>("w")->seen.numbers == up_to(30));
}

TEST_CASE("topic losses: a worker that is taken over gets one inexact report") {
  Bus bus;
  bus.start_on("b");
  bus.vanish("b");
  for (int left = 100; left > 0; --left) bus.publish_next(1), bus.publish_next(1, false), bus.run_for(100ms);
  CHECK(bus.seen().losses == std::vector{Missed{.reliable = true}});
  CHECK(bus.seen().numbers.back() == bus.last);
}

TEST_CASE("topic losses: a durable entity that subscribes again after dormancy gets one inexact report") {
  Bus bus;
  const auto losses_at_first_message = [&] {
    const auto seen = bus.call<Seen>("a", "sleeper/1", Look{}).value();
    bus.run_for(1min);
    return seen.losses;
  };
  CHECK(losses_at_first_message().empty());
  bus.publish_next(1);
  const auto losses = losses_at_first_message();
  REQUIRE(losses.size() == 1);
  CHECK_FALSE(losses.front().exact);
}

TEST_CASE("topic losses: a partition loses nothing that fits the buffer, and the rest is reported") {
  for (const std::uint64_t buffer : {256 << 20, 100'000}) {
    CAPTURE(buffer);
    Bus bus([&](HubConfig& config) { config.topic_buffer_bytes = buffer; });
    const auto heard = bus.subscribe("b", "news.>").value();
    const auto other = bus.subscribe("b", "other").value();
    bus.cut("a", "b"), bus.cut("c", "b");
    bus.run_for(1'100ms);
    for (int left = 60; left > 0; --left) bus.publish_next(5, left % 2 == 0, 1'000), bus.run_for(100ms);
    bus.heal();
    bus.run_for(10s);
    CHECK(heard.messages().size() + exact_sum(heard.missed()) == 300);
    CHECK(heard.missed().empty() == (buffer > 100'000));
    CHECK(other.missed().empty());
  }
}

TEST_CASE(
    "topic losses: a responsive peer that is behind makes only a program's reliable publications fail") {
  Bus bus([](HubConfig& config) { config.topic_buffer_bytes = 4 << 20; });
  bus.start_on("a");
  const auto heard = bus.subscribe("b", "news.>").value();
  bus.faults("bandwidth=1000000");
  REQUIRE(bus.cast("a", "w", Burst{200}));
  bus.run_for(100ms);
  CHECK(bus.publish("a", "x", Item{}, {.reliable = true}).error().code == ErrorCode::overloaded);
  CHECK(bus.publish("a", "x", Item{}));
  SUBCASE("it catches up") {
    bus.run_for(20s);
    CHECK(heard.messages().size() == 200);
  }
  SUBCASE("it stops responding") {
    bus.pause("b"), bus.pause("c");
    bus.run_for(1'500ms);
  }
  CHECK(bus.publish("a", "x", Item{}, {.reliable = true}));
}

TEST_CASE("topic losses: a leaving publisher waits for its outboxes, and its peers report the remainder") {
  for (const auto drain : {30'000ms, 1'000ms}) {
    Bus bus([&](HubConfig& config) { config.drain_timeout = drain; });
    const auto heard = bus.subscribe("b", "news.>").value();
    bus.faults("bandwidth=1000000");
    bus.publish_next(500, true, 10'000);
    (void)bus.leave("a");
    bus.run_for(10s);
    CHECK(heard.missed().size() == (drain > 1s ? 0 : 1));
    CHECK(heard.messages().size() + (heard.missed().empty() ? 0 : heard.missed()[0].count) == 500);
  }
}

TEST_CASE("topic losses: a publication that is too long for a peer is reported there") {
  Bus bus([](HubConfig& config) { config.max_message_size = 100'000; });
  const auto heard = bus.subscribe("b", "news.>").value();
  bus.publish_next(1, true, 500'000);
  bus.publish_next(1);
  bus.run_for(1s);
  CHECK(exact_sum(heard.missed()) == 1);
  REQUIRE(heard.messages().size() == 1);
  CHECK(heard.messages()[0].missed == 1);
}

TEST_CASE("topic losses: all members get what a node publishes before it has met them, even if it leaves") {
  for (const bool leaves : {false, true}) {
    Bus bus;
    const auto heard = bus.subscribe("c", "news.>").value();
    bus.add_node("d", [](HubConfig& config) { config.seeds = {sim::router_endpoint("a")}; });
    REQUIRE(bus.publish("d", "news.x", Item{1}, {.reliable = true}));
    if (leaves) REQUIRE(bus.leave("d"));
    bus.run_for(5s);
    CHECK(heard.messages().size() == 1);
  }
}

TEST_CASE("topic losses: a client that reads too slowly gets the counts of what its outbox has dropped") {
  sim::ClusterOptions options{.seed = 1};
  options.config.link_ring_bytes = 1 << 20;
  sim::SimCluster cluster(options);
  auto& node = cluster.add_node("a", {});
  auto& client = cluster.add_client("client", {"a"});
  client.subscribe({"news.>"});
  cluster.run_for(3s);
  for (int n = 0; n < 100; ++n)
    node.submit(protocol::event::PublishTopic{"news.x", "m", Bytes(50'000, 'x'), true});
  cluster.run_for(5s);
  CHECK(client.heard().size() + exact_sum(client.missed()) == 100);
  CHECK(exact_sum(client.missed()) == node.stats().topics_missed);
  CHECK(node.stats().topics_missed > 0);
}

}  // namespace topic_losses_test
