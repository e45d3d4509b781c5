// A worker's messages keep their order when the worker moves.
#include "tests/sim/numbered_messages.hpp"

namespace moving_senders_test {
namespace {

using namespace numbered_messages;

struct Source {
  bool publishes = false;
  bool runs = false;
  int last = 0;
  int at_once = 1;
};

/// It sends the next numbers each millisecond. The test has the count, so a class needs no state for that.
class Pump : public Worker {
 public:
  explicit Pump(Source& source) : source_(source) {}
  static void handlers(Handlers<Pump>& /*h*/) {}
  void on_start(StartReason /*reason*/) override {
    ctx().every(1ms, [this] {
      for (int n = 0; source_.runs && n < source_.at_once; ++n) {
        const Numbered next{++source_.last};
        source_.publishes ? ctx().publish("numbers", next, {.reliable = true}) : ctx().cast("r0", next);
      }
    });
  }

 private:
  Source& source_;
};

class StatefulPump : public Pump {
 public:
  using Pump::Pump;
  static void handlers(Handlers<StatefulPump>& /*h*/) {}
  Stall& state() { return state_; }

 private:
  Stall state_{};
};

struct Line : testing::Cluster {
  Line(Source& source, std::uint64_t seed, std::string_view kind, bool has_durable_reader = false)
      : Cluster(options(source, seed, kind)) {
    add_nodes({"a", "b", "c", "d"});
    REQUIRE(settle());
    REQUIRE(start("a", {{.id = "r0", .type = "reader", .durable = has_durable_reader}}));
    REQUIRE(start(
        "a",
        {{.id = "pump", .type = kind == "stateless" ? "pump" : "stateful", .durable = kind == "durable"}}));
    REQUIRE(migrate("a", "pump", "a"));
    REQUIRE(migrate("a", "r0", "c"));
    run_for(2s);
  }
  static testing::ClusterOptions options(Source& source, std::uint64_t seed, std::string_view kind) {
    testing::ClusterOptions options{.seed = seed, .trace_lines = 0};
    options.types.add<Reader>("reader")
        .add<Pump>("pump", [&source] { return std::make_unique<Pump>(source); })
        .add<StatefulPump>("stateful", [&source] { return std::make_unique<StatefulPump>(source); });
    if (kind == "hot") options.config.migration.name = "hot_swap";
    return options;
  }
  void check_order(Source& source) {
    source.runs = false;
    run_for(5s);
    const auto& numbers = worker<Reader>("r0")->tally.numbers;
    CHECK(std::ssize(numbers) == source.last);
    CHECK(std::ranges::is_sorted(numbers));
  }
};

constexpr std::array<std::string_view, 4> kKinds{"hot", "cold", "stateless", "durable"};

}  // namespace

TEST_CASE("moving senders: publications and casts keep their order over a lossy network") {
  for (const auto kind : kKinds) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
      CAPTURE(kind);
      CAPTURE(seed);
      Source source{.publishes = seed % 2 == 0};
      Line cluster(source, seed, kind);
      cluster.faults("loss=0.02");
      source.runs = true;
      for (int move = 0; move < 6; ++move) {
        cluster.run_for(30ms);
        REQUIRE(cluster.migrate("a", "pump", move % 2 == 0 ? "b" : "a"));
      }
      cluster.check_order(source);
    }
  }
}

TEST_CASE("moving senders: casts keep their order when the receiver moves at the same time") {
  for (const auto kind : kKinds) {
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
      CAPTURE(kind);
      CAPTURE(seed);
      Source source;
      Line cluster(source, seed, kind);
      if (seed % 2 == 0) REQUIRE(cluster.migrate("a", "r0", "a"));
      cluster.faults("worker_start_max=20ms delay_max=2ms");
      source.runs = true;
      cluster.run_for(30ms);
      const auto first = cluster.begin_leave("a");
      const auto second = cluster.begin_leave("c");
      REQUIRE(cluster.run_until([&] { return first.ready() && second.ready(); }, 10s));
      cluster.run_for(100ms);
      cluster.check_order(source);
    }
  }
}

TEST_CASE("moving senders: casts keep their order when the receiver moves with earlier ones in its mailbox") {
  for (const bool has_durable_reader : {true, false}) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
      CAPTURE(has_durable_reader);
      CAPTURE(seed);
      Source source;
      Line cluster(source, seed, "cold", has_durable_reader);
      const std::string former = seed % 2 == 0 ? "a" : "c";  // "a" is the sender's former node, too
      REQUIRE(cluster.migrate("a", "r0", former));
      for (int n = 0; n < 12; ++n) REQUIRE(cluster.cast("a", "r0", Stall{500}));
      // A handover takes 4,000 messages along. A durable child has no handover.
      source.at_once = has_durable_reader ? 1 : 50;
      source.runs = true;
      cluster.run_for(100ms);
      source.runs = false;
      source.at_once = 1;
      REQUIRE(cluster.migrate("a", "pump", seed <= 2 ? "b" : "d"));
      cluster.faults("worker_start_max=20ms delay_max=5ms");
      const auto left = cluster.begin_leave(former);
      REQUIRE(cluster.run_until([&] { return cluster.runs_on("r0") != std::vector{former}; }, 10s));
      source.runs = true;
      REQUIRE(cluster.run_until([&] { return left.ready(); }, 10s));
      source.runs = false;
      cluster.run_for(5s);
      cluster.check_order(source);
    }
  }
}

TEST_CASE("moving senders: a later backlog of other publishers does not hold up the move") {
  for (const auto kind : kKinds) {
    CAPTURE(kind);
    Source source{.publishes = true, .runs = true};
    Line cluster(source, 1, kind);
    source.runs = false;
    cluster.run_for(100ms);
    cluster.faults("bandwidth=1000000");
    for (int n = 0; n < 100; ++n) REQUIRE(cluster.publish("a", "other", Numbered{n, Bytes(100'000, 'x')}));
    const auto began = cluster.now();
    REQUIRE(cluster.migrate("a", "pump", "b"));
    CHECK(cluster.now() - began < 3s);  // the backlog takes 10 s
  }
}

TEST_CASE("moving senders: a silent receiver does not block the move") {
  for (const auto kind : kKinds) {
    CAPTURE(kind);
    Source source{.publishes = true, .runs = true};
    Line cluster(source, 1, kind);
    cluster.vanish("c");
    const auto left = cluster.begin_leave("a");
    REQUIRE(cluster.run_until([&] { return left.ready(); }, 10s));
    CHECK(left.result().ok());
    CHECK(cluster.runs_on("pump").size() == 1);
  }
}

}  // namespace moving_senders_test
