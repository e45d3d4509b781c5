// Large messages on narrow lines: they arrive whole, and nobody takes the other for dead meanwhile.
#include <doctest/doctest.h>

#include <algorithm>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/protocol/wire/frame.hpp"
#include "transport/sim/checks/quiet_checks.hpp"
#include "transport/sim/checks/safety_checks.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace narrow_line_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;
namespace effect = processhub::protocol::effect;
namespace event = processhub::protocol::event;

namespace {

struct Seen final : ClusterObserver {
  std::string body{};
  std::size_t whole = 0;
  std::size_t suspicions = 0;
  std::string warnings{};
  void on_effect(const SimNode&, const protocol::Effect& e) override {
    if (const auto* event = get_if<effect::UserEvent>(&e)) whole += event->body == body ? 1 : 0;
    if (const auto* news = get_if<effect::TopicDelivery>(&e)) whole += news->message->body == body ? 1 : 0;
    if (const auto* log = get_if<effect::Log>(&e); log != nullptr && log->level >= LogLevel::warn)
      warnings += log->text + "\n";
    if (const auto* post = get_if<effect::Post>(&e)) whole += post->message.body == body ? 1 : 0;
    const auto* hook = get_if<effect::RunHook>(&e);
    if (hook != nullptr) suspicions += std::holds_alternative<hook::NodeSuspected>(hook->event) ? 1 : 0;
  }
};

/// Frames of sessions that a node sends more than once.
struct Repeated final : ClusterObserver {
  std::set<std::tuple<NodeId, std::uint64_t, protocol::Lane, std::uint64_t>> sent{};
  std::size_t again = 0;
  void on_effect(const SimNode& node, const protocol::Effect& e) override {
    const auto* link = get_if<effect::SendLink>(&e);
    if (link == nullptr) return;
    std::string_view rest = link->frame;
    if (protocol::take_preamble(rest) != protocol::FrameType::session) return;
    const auto header = protocol::take_session_header(rest);
    if (header->seq != 0)
      again += sent.emplace(node.id(), header->session, header->lane, header->seq).second ? 0 : 1;
  }
};

/// Three nodes at rest, with small rings; a start waits for the word of both others.
struct Trio {
  static constexpr std::uint64_t kBandwidth = 400'000;
  static constexpr std::uint64_t kRing = 4U << 20;

  Trio() {
    for (const char* name : {"a", "b", "c"}) cluster.add_node(name, {"a", "b"});
    REQUIRE(quiet.settle(20s));
    cluster.observe(seen);
  }
  static ClusterOptions options() {
    ClusterOptions options;
    options.seed = 5;
    options.config.hub_id = "narrow";
    options.config.spec_copies = 2;
    options.config.link_ring_bytes = options.config.max_message_size = kRing;
    return options;
  }
  bool soon(const Operation& op) {
    return cluster.run_until([&] { return op.done(); }, 2s) && op.ok();
  }
  /// Starts so many that each node gets one.
  std::vector<std::string> start_some(const char* node) {
    std::vector<std::string> ids;
    std::vector<ChildSpec> specs;
    for (char id = 'k'; id <= 'z'; ++id) specs.push_back({.id = ids.emplace_back(1, id), .type = "counter"});
    REQUIRE(soon(cluster.start(node, specs)));
    return ids;
  }
  bool warned(const char* text) const { return seen.warnings.find(text) != std::string::npos; }

  Seen seen{};
  SimCluster cluster{options()};
  SafetyChecks safety{cluster};
  QuietChecks quiet{cluster, safety};
};

}  // namespace

TEST_CASE("a narrow line with a long queue carries again what it lost, and little more") {
  for (const std::uint64_t bandwidth : {8'000U, 50'000U}) {
    CAPTURE(bandwidth);
    SimCluster cluster({5, {}, {}, {}, 0s});
    SafetyChecks safety(cluster);
    QuietChecks quiet(cluster, safety);
    for (const char* name : {"a", "b", "c"}) cluster.add_node(name, {"a", "b"});
    REQUIRE(quiet.settle(20s));
    const auto& started = cluster.start("a", {{.id = "x", .type = "counter"}});
    REQUIRE(cluster.run_until([&] { return started.done(); }, 20s));
    REQUIRE(quiet.settle(20s));

    Seen seen;
    Repeated repeated;
    seen.body = "1 " + std::string(bandwidth / 20, 'x');
    cluster.observe(seen);
    cluster.observe(repeated);
    cluster.faults().bandwidth = bandwidth;
    cluster.faults().loss = 0.02;
    const auto lost = cluster.network().counters().lost;
    constexpr std::size_t kCasts = 100;  // five seconds of the line …
    for (std::size_t i = 0; i < kCasts; ++i) {
      for (const auto* node : cluster.running_nodes()) cluster.cast(node->name(), "x", "add", seen.body);
      cluster.run_for(10ms);  // … in one
    }
    CHECK(cluster.run_until([&] { return seen.whole == 3 * kCasts; }, 30s));
    CHECK(cluster.network().counters().lost > lost);
    CHECK(repeated.again <= 3 * (cluster.network().counters().lost - lost));
    CHECK(cluster.violations().empty());
  }
}

TEST_CASE(
    "large messages on narrow lines: they arrive whole, and no node is suspected, with or without gossip") {
  for (const char* synchronization : {"pubsub", "gossip"}) {
    for (const std::uint64_t bandwidth : {400'000U, 2'000'000U}) {
      CAPTURE(synchronization);
      CAPTURE(bandwidth);
      ClusterOptions options;
      options.seed = 5;
      options.config.hub_id = "narrow";
      options.config.synchronization.name = synchronization;
      options.faults.delay_min = 2ms;
      options.faults.delay_max = 10ms;
      SimCluster cluster(options);
      SafetyChecks safety(cluster);
      QuietChecks quiet(cluster, safety);
      for (const char* name : {"a", "b", "c"}) cluster.add_node(name, {"a", "b"});
      REQUIRE(quiet.settle(20s));
      const auto& started = cluster.start("a", {{.id = "x", .type = "counter"}});
      REQUIRE(cluster.run_until([&] { return started.done(); }, 20s));
      REQUIRE(quiet.settle(20s));

      Seen seen;
      seen.body = "1 " + std::string(bandwidth * 6, 'x');  // six seconds of the line
      cluster.observe(seen);
      cluster.faults().bandwidth = bandwidth;
      std::vector<const Operation*> calls;
      for (const auto* node : cluster.running_nodes()) {
        calls.push_back(&cluster.call(node->name(), "x", "add", seen.body, 60s));
        calls.push_back(&cluster.call(node->name(), "x", "add", "1", 60s));
      }
      CHECK(cluster.run_until(
          [&] { return std::all_of(calls.begin(), calls.end(), [](const auto* c) { return c->done(); }); },
          60s));
      for (const auto* call : calls) CHECK_MESSAGE(call->ok(), call->error.value_or(Error{}).message);
      CHECK(seen.whole == 3);
      CHECK(seen.suspicions == 0);
      CHECK(cluster.violations().empty());
    }
  }
}

TEST_CASE("large events on narrow lines: no start waits for them, and what finds a link full is logged") {
  Trio trio;
  auto& cluster = trio.cluster;
  const auto& body = trio.seen.body = std::string(Trio::kBandwidth * 8, 'x');  // eight seconds of the line
  cluster.faults().bandwidth = Trio::kBandwidth;
  cluster.dispatch("a", "first", body, Scope::global);
  cluster.run_for(100ms);
  CHECK(trio.soon(cluster.start("b", {{.id = "x", .type = "counter"}})));  // a's word passes the event
  for (const char* name : {"second", "third"}) cluster.dispatch("a", name, "y" + body, Scope::global);
  CHECK(cluster.run_until([&] { return trio.seen.whole == 3; }, 60s));
  CHECK(trio.seen.suspicions == 0);
  CHECK(trio.warned("the event 'third' was not sent to b"));
  CHECK_FALSE(trio.warned("'second'"));
  CHECK(cluster.violations().empty());
}

TEST_CASE("a flood of casts that fills the links leaves room for a short event") {
  Trio trio;
  auto& cluster = trio.cluster;
  const auto ids = trio.start_some("a");
  cluster.faults().bandwidth = Trio::kBandwidth;
  const auto cast = "1 " + std::string(4'000, 'x');
  for (std::size_t i = 0; i < 6 * Trio::kRing / cast.size(); ++i)
    cluster.cast("a", ids[i % ids.size()], "add", cast);
  trio.seen.body = std::string(2 * cast.size(), 'y');  // what the casts leave of a ring is less
  cluster.dispatch("a", "short", trio.seen.body, Scope::global);
  CHECK(cluster.run_until([&] { return trio.seen.whole == 3; }, 5s));
  CHECK_FALSE(trio.warned("was not sent to"));
}

TEST_CASE("a flood of topics to nodes that PUB does not reach: starts and calls pass it") {
  for (const std::size_t size : {2'000U, 500'000U}) {
    CAPTURE(size);
    Trio trio;
    auto& cluster = trio.cluster;
    cluster.faults().pub_loss = 1;
    cluster.node("b").submit(event::SubscribeTopic{protocol::SubscriberKind::program, 1, "news"});
    REQUIRE(cluster.run_until(
        [&] { return trio.warned("they are received over the slower request connection"); }, 20s));
    REQUIRE(trio.quiet.settle(20s));
    trio.seen.suspicions = 0;  // heartbeats were missed until the copies came

    trio.seen.body = std::string(size, 'x');
    cluster.faults().bandwidth = Trio::kBandwidth;
    for (std::size_t sent = 0; sent < 2 * Trio::kRing; sent += size)
      cluster.node("a").submit(event::PublishTopic{"news", "m", trio.seen.body, false});
    cluster.run_for(100ms);
    for (const auto& id : trio.start_some("a")) CHECK(trio.soon(cluster.call("a", id, "add", "1", 5s)));
    CHECK(cluster.run_until([&] { return trio.seen.whole * size >= Trio::kRing / 3; }, 60s));
    CHECK(trio.seen.suspicions == 0);
    CHECK(cluster.violations().empty());
  }
}

}  // namespace narrow_line_test
