// A node that leaves sends what it has for peers, clients and moving workers, or reports it exactly.
#include "tests/sim/numbered_messages.hpp"
#include "transport/sim/engine/sim_cluster.hpp"
#include "transport/sim/node/sim_client.hpp"

namespace graceful_stop_test {
namespace {

using namespace numbered_messages;

constexpr int kReaders = 8;
constexpr int kCount = 120;  // of 100 KB each: more than the history holds

/// The readers run on `a`, and have all publications waiting.
struct Backlogs : testing::Cluster {
  explicit Backlogs(std::chrono::milliseconds drain_timeout) : Cluster(options(drain_timeout)) {
    add_nodes({"a", "b"});
    REQUIRE(settle());
    REQUIRE(start("a", readers(kReaders)));
    for (const auto& spec : readers(kReaders)) REQUIRE(migrate("a", spec.id, "a"));
    run_for(2s);
    REQUIRE(broadcast("a", "readers", Stall{1'000}));
    for (int n = 1; n <= kCount; ++n)
      REQUIRE(publish("b", "numbers", Numbered{n, Bytes(100'000, 'x')}, {.reliable = true}));
    run_for(500ms);
    faults("bandwidth=1000000");
  }
  static testing::ClusterOptions options(std::chrono::milliseconds drain_timeout) {
    testing::ClusterOptions options{.types = WorkerTypes().add<Reader>("reader")};
    options.config.drain_timeout = drain_timeout;
    return options;
  }
};

struct SlowClient : sim::SimCluster {
  SlowClient(const std::vector<std::string>& nodes, std::chrono::milliseconds drain_timeout,
             int count = kCount)
      : SimCluster(options(drain_timeout)) {
    for (const auto& name : nodes) add_node(name, nodes);
    run_for(2s);
    add_client("reader", {"a"}).subscribe({"numbers"});
    run_for(3s);
    faults().bandwidth = 1'000'000;
    for (int n = 0; n < count; ++n)
      node(nodes.back()).submit(protocol::event::PublishTopic{"numbers", "m", Bytes(100'000, 'x'), true});
  }
  static sim::ClusterOptions options(std::chrono::milliseconds drain_timeout) {
    sim::ClusterOptions options;
    options.config.drain_timeout = drain_timeout;
    return options;
  }
  const sim::SimClient& reader() { return client("reader"); }
};

}  // namespace

TEST_CASE("graceful stop: the backlogs of moving workers cross the link once, and are shared again") {
  Backlogs cluster(30s);
  const auto began = cluster.now();
  REQUIRE(cluster.leave("a"));
  CHECK(cluster.now() - began < 20s);  // one copy takes 12 s
  cluster.run_for(2s);
  for (const auto& spec : readers(kReaders)) {
    const auto& reader = *cluster.worker<Reader>(spec.id);
    CHECK(reader.tally.numbers == up_to(kCount));
    CHECK(reader.tally.losses.empty());
    CHECK(reader.last_publication == cluster.worker<Reader>("r0")->last_publication);
  }
}

TEST_CASE("graceful stop: states come first, and workers get exact reports of what had no time") {
  Backlogs cluster(4s);
  const auto left = cluster.leave("a");
  REQUIRE_FALSE(left);
  cluster.run_for(2s);
  std::uint64_t lost = 0;
  for (const auto& spec : readers(kReaders)) {
    const auto& tally = cluster.worker<Reader>(spec.id)->tally;
    CHECK(tally.numbers.size() + exact_sum(tally.losses) == kCount);
    lost += exact_sum(tally.losses);
  }
  CHECK(left.error().message == "0 publications for other nodes, 0 for clients and " + std::to_string(lost) +
                                    " for moving workers could not be sent within drain_timeout");
}

TEST_CASE("graceful stop: a client gets its backlog, whether or not it has another node") {
  for (const auto& nodes : {std::vector<std::string>{"a"}, std::vector<std::string>{"b", "a"}}) {
    SlowClient cluster(nodes, 30s);
    const auto& left = cluster.leave("a");
    cluster.run_for(20s);
    CHECK((left.done() && !left.error));
    CHECK(cluster.reader().heard().size() == kCount);
    CHECK(std::ranges::none_of(cluster.reader().missed(), &Missed::reliable));
  }
}

TEST_CASE("graceful stop: a client gets an exact report of what had no time") {
  SlowClient cluster({"a"}, 3s);
  const auto& left = cluster.leave("a");
  cluster.run_for(6s);
  REQUIRE(left.error);
  const auto lost = exact_sum(cluster.reader().missed());
  CHECK(cluster.reader().heard().size() + lost == kCount);
  CHECK(left.error->message.contains(", " + std::to_string(lost) + " for clients"));
}

TEST_CASE("graceful stop: a client that was silent meanwhile catches up on its next node") {
  constexpr std::size_t kInHistory = 60;
  SlowClient cluster({"a", "b"}, 30s, kInHistory);
  cluster.faults().bandwidth = 0;
  cluster.cut_both("reader", "b");
  cluster.cut_both("reader", "a");
  const auto& left = cluster.leave("a");
  REQUIRE(cluster.run_until([&] { return left.done(); }, 5s));
  cluster.heal_all();
  cluster.run_for(20s);
  CHECK(cluster.reader().heard().size() == kInHistory);
}

TEST_CASE("graceful stop: nothing waits for a client that has made no progress for 3 s") {
  SlowClient cluster({"a"}, 30s);
  cluster.run_for(1s);
  cluster.cut_both("reader", "a");
  const auto& left = cluster.leave("a");
  cluster.run_for(3'200ms);
  CHECK((left.done() && !left.error));
}

}  // namespace graceful_stop_test
