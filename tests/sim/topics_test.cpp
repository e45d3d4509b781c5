// Publications arrive once and in order, on a network that loses frames and at workers that move.
#include <doctest/doctest.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace topics_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;
namespace event = processhub::protocol::event;
namespace effect = processhub::protocol::effect;

namespace {

/// What subscribers on each node were handed.
struct Heard final : ClusterObserver {
  std::map<std::string, std::vector<TopicMessage>> at{};
  void on_effect(const SimNode& node, const protocol::Effect& e) override {
    if (const auto* d = get_if<effect::TopicDelivery>(&e)) at[node.name()].push_back(*d->message);
  }
};

struct World {
  explicit World(std::uint64_t seed) : cluster({seed, {}, {}, {}, 1h}) {
    cluster.observe(heard);
    cluster.add_node("a", {"b", "c"});
    cluster.add_node("b", {"a", "c"});
    cluster.add_node("c", {"a", "b"});
    cluster.run_for(3s);
  }
  void subscribe(const std::string& node, const std::string& pattern) {
    cluster.node(node).submit(event::SubscribeTopic{protocol::SubscriberKind::program, 1, pattern});
  }
  void publish(const std::string& node, const std::string& topic, int number, bool reliable) {
    cluster.node(node).submit(event::PublishTopic{topic, "m", std::to_string(number), reliable});
  }
  void lossy() {
    auto& f = cluster.faults();
    f.loss = 0.02;
    f.pub_loss = 0.2;
    f.reorder = 0.02;
    f.duplicate = 0.02;
    f.delay_max = 3ms;
  }
  std::vector<TopicMessage> at(const std::string& node, bool reliable) {
    std::vector<TopicMessage> out;
    for (const auto& m : heard.at[node])
      if (m.reliable == reliable) out.push_back(m);
    return out;
  }

  Heard heard{};
  SimCluster cluster;
};

constexpr int kMessages = 300;

}  // namespace

TEST_CASE("topics: reliable ones arrive once and in order on a network that loses frames") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    World world(seed);
    for (const char* node : {"a", "b", "c"}) world.subscribe(node, "orders.>");
    world.cluster.run_for(10ms);
    world.lossy();
    for (int i = 1; i <= kMessages; ++i) {
      world.publish("a", i % 2 == 0 ? "orders.eu" : "orders.us", i, true);
      if (i % 3 == 0) world.cluster.run_for(2ms);
    }
    world.cluster.run_for(5s);
    for (const char* node : {"a", "b", "c"}) {
      const auto got = world.at(node, true);
      REQUIRE(got.size() == kMessages);
      for (int i = 1; i <= kMessages; ++i) {
        const auto& m = got[static_cast<std::size_t>(i - 1)];
        CHECK(m.body == std::to_string(i));
        CHECK(m.missed == 0);
      }
    }
  }
}

TEST_CASE("topics: lossy ones arrive in order too, as long as the buffers have room") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    World world(seed);
    world.subscribe("a", "orders.*");
    world.subscribe("b", "orders.*");
    world.publish("a", "orders.x", 1, false);
    world.cluster.run_for(10ms);
    world.lossy();
    for (int i = 2; i <= kMessages; ++i) {
      world.publish("a", "orders.x", i, false);
      world.cluster.run_for(1ms);
    }
    world.cluster.faults() = {};
    world.publish("a", "orders.x", kMessages + 1, false);
    world.cluster.run_for(1s);
    CHECK(world.at("a", false).size() == kMessages + 1);  // here nothing is lost
    std::uint64_t accounted = 0;
    std::uint64_t last = 0;
    for (const auto& m : world.at("b", false)) {
      CHECK(m.number > last);
      last = m.number;
      accounted += 1 + m.missed;
    }
    CHECK(accounted == kMessages + 1);
    CHECK(world.cluster.node("b").stats().topics_missed == 0);
  }
}

TEST_CASE(
    "topics: a node that comes later gets what is published from then on, one that was cut off catches up") {
  World world(3);
  for (const char* node : {"a", "b", "c"}) world.subscribe(node, "news.>");
  for (int i = 1; i <= 20; ++i) world.publish("a", "news.x", i, true);
  world.cluster.run_for(100ms);
  world.cluster.add_node("d", {"a"});
  world.cluster.run_for(2s);
  world.subscribe("d", "news.>");
  world.cluster.run_for(10ms);
  world.cluster.cut_both("a", "b");
  world.cluster.run_for(50ms);
  for (int i = 21; i <= 40; ++i) world.publish("a", "news.x", i, true);
  world.cluster.run_for(200ms);
  world.cluster.heal_all();
  world.cluster.run_for(20s);
  REQUIRE(world.at("d", true).size() == 20);
  CHECK(world.at("d", true).front().body == "21");
  REQUIRE(world.at("b", true).size() == 40);
  CHECK(world.at("b", true).back().body == "40");
  CHECK(world.at("c", true).size() == 40);
}

namespace {

struct Price {
  std::int64_t cents = 0;
  PROCESSHUB_FIELDS(cents)
};
struct Tell {
  PROCESSHUB_FIELDS()
};

class Watcher : public Worker {
 public:
  static void handlers(Handlers<Watcher>& h) { h.on<&Watcher::price>().on<&Watcher::tell>(); }
  void on_start(StartReason) override {
    ctx().subscribe("prices.*");
    ctx().subscribe("prices.>");
  }
  std::vector<std::string> seen{};

 private:
  void price(const Price& p) {
    seen.push_back((ctx().topic() ? ctx().topic()->topic : "cast") + " " + std::to_string(p.cents));
  }
  void tell(const Tell&) { ctx().publish("prices.tin", Price{7}); }
};

}  // namespace

TEST_CASE("topics: a worker gets what it subscribed to as a message, once, wherever it is published") {
  testing::ClusterOptions options;
  options.types.add<Watcher>("watcher");
  testing::Cluster cluster(std::move(options));
  cluster.add_nodes({"a", "b", "c"});
  REQUIRE(cluster.settle());
  std::vector<ChildSpec> specs(6);
  for (std::size_t i = 0; i < specs.size(); ++i) {
    specs[i].id = "w" + std::to_string(i);
    specs[i].type = "watcher";
  }
  REQUIRE(cluster.start("a", specs));
  cluster.run_for(100ms);
  REQUIRE(cluster.cast("b", "w0", Tell{}));
  cluster.run_for(100ms);
  REQUIRE(cluster.cast("b", "w1", Price{8}));
  cluster.run_for(100ms);
  const std::vector<std::string> told = {"prices.tin 7"};
  const std::vector<std::string> told_and_cast = {"prices.tin 7", "cast 8"};
  for (const auto& spec : specs) {
    CAPTURE(spec.id);
    const auto* watcher = cluster.worker<Watcher>(spec.id);
    REQUIRE(watcher != nullptr);
    CHECK(watcher->seen == (spec.id == "w1" ? told_and_cast : told));
  }
}

namespace {

struct Count {
  std::int64_t n = 0;
  PROCESSHUB_FIELDS(n)
};

/// Publishes 1, 2, … until it is told to stop.
class Counting : public Worker {
 public:
  static void handlers(Handlers<Counting>& h) { h.on<&Counting::tell>(); }
  void on_start(StartReason) override {
    ctx().every(2ms, [this] {
      if (over) return;
      ++n;
      ctx().publish(n % 3 == 0 ? "counts.third" : "counts.other", Count{n}, {.reliable = true});
    });
  }
  std::int64_t n = 0;
  bool over = false;

 private:
  void tell(const Tell&) { over = true; }
};

class Once : public Worker {
 public:
  static void handlers(Handlers<Once>& h) { h.on<&Once::tell>(); }

 private:
  void tell(const Tell& /*tell*/) { ctx().publish("counts.other", Count{1}, {.reliable = true}); }
};

/// What the child heard in all its lives, wherever they were.
std::vector<std::string>& diary() {
  static std::vector<std::string> lines;
  return lines;
}

class Mover : public Worker {
 public:
  static void handlers(Handlers<Mover>& h) { h.on<&Mover::count>(); }
  Count& state() { return last_; }
  void on_start(StartReason) override {
    ctx().subscribe("counts.other");
    ctx().subscribe("counts.third");
  }

 private:
  void count(const Count& c) {
    last_ = c;
    const auto* topic = ctx().topic();
    diary().push_back(topic == nullptr     ? "a cast"
                      : topic->missed != 0 ? std::to_string(topic->missed) + " missed"
                                           : std::to_string(c.n));
  }
  Count last_;
};

struct Trip {
  explicit Trip(std::uint64_t seed, const std::string& migration, std::string faults)
      : cluster(options(seed, migration)) {
    diary().clear();
    cluster.add_nodes({"a", "b", "c"});
    REQUIRE(cluster.settle());
    REQUIRE(cluster.start("a", {{.id = "mover", .type = "mover"}, {.id = "counting", .type = "counting"}}));
    cluster.faults(faults);
  }
  static testing::ClusterOptions options(std::uint64_t seed, const std::string& migration) {
    testing::ClusterOptions out;
    out.seed = seed;
    out.types.add<Counting>("counting").add<Mover>("mover").add<Once>("once");
    out.config.migration.name = migration;
    return out;
  }
  void check() {
    REQUIRE(cluster.cast("a", "counting", Tell{}));
    cluster.faults("loss=0 pub_loss=0");
    cluster.run_for(10s);
    const auto all = cluster.worker<Counting>("counting")->n;
    CHECK(all > 100);
    std::vector<std::string> wanted;
    for (std::int64_t n = 1; n <= all; ++n) wanted.push_back(std::to_string(n));
    CHECK(diary() == wanted);
  }

  testing::Cluster cluster;
};

}  // namespace

TEST_CASE("topics: a worker that moves gets each reliable message once and in order, from every node") {
  for (const std::string migration : {"cold_swap", "hot_swap"}) {
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
      CAPTURE(migration);
      CAPTURE(seed);
      Trip trip(
          seed, migration,
          seed % 2 == 0 ? "pub_loss=0.1 loss=0.01 delay_max=2ms worker_start_max=5ms" : "delay_max=2ms");
      for (int i = 0; i < 20; ++i) {
        REQUIRE(
            trip.cluster.migrate("a", "mover", std::vector{"a", "b", "c"}[static_cast<std::size_t>(i % 3)]));
        trip.cluster.run_for(std::chrono::milliseconds(i * 7));
      }
      trip.check();
    }
  }
}

TEST_CASE("topics: a worker that moves on before its node was told what it had loses nothing either") {
  for (const std::string migration : {"cold_swap", "hot_swap"}) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
      CAPTURE(migration);
      CAPTURE(seed);
      Trip trip(seed, migration, "delay_max=2ms delay_tail=0.3 delay_tail_max=60ms");
      for (int i = 0; i < 20; ++i)
        REQUIRE(
            trip.cluster.migrate("a", "mover", std::vector{"a", "b", "c"}[static_cast<std::size_t>(i % 3)]));
      trip.check();
    }
  }
}

TEST_CASE("topics: a worker that is restarted, or whose node leaves, goes on where it was") {
  for (const std::string migration : {"cold_swap", "hot_swap"}) {
    CAPTURE(migration);
    Trip trip(7, migration, "delay_max=2ms worker_start_max=5ms");
    const auto home = trip.cluster.runs_on("counting").front();
    const std::string other = home == "a" ? "b" : "a";
    REQUIRE(trip.cluster.migrate(home, "mover", other));
    for (int i = 0; i < 5; ++i) {
      trip.cluster.run_for(20ms);
      REQUIRE(trip.cluster.restart_child(other, "mover"));
    }
    trip.cluster.run_for(20ms);
    REQUIRE(trip.cluster.leave(other));
    trip.cluster.run_for(1s);
    CHECK(trip.cluster.runs_on("mover") != std::vector{other});
    REQUIRE(trip.cluster.cast(home, "counting", Tell{}));
    trip.cluster.run_for(3s);
    const auto all = trip.cluster.worker<Counting>("counting")->n;
    REQUIRE(diary().size() == static_cast<std::size_t>(all));
    for (std::int64_t n = 1; n <= all; ++n)
      CHECK(diary()[static_cast<std::size_t>(n - 1)] == std::to_string(n));
  }
}

TEST_CASE("topics: a worker that moves gets nothing old of a node that is gone") {
  diary().clear();
  auto options = Trip::options(1, "cold_swap");
  options.config.purge_interval = 5s;
  testing::Cluster cluster(options);
  cluster.add_nodes({"a", "gone"});
  REQUIRE(cluster.settle());
  const auto publish_and_go = [&] {
    REQUIRE(cluster.start("a", {{.id = "counting", .type = "counting"}}));
    REQUIRE(cluster.migrate("a", "counting", "gone"));
    cluster.run_for(30ms);
    REQUIRE(cluster.stop("a", {"counting"}));
    SUBCASE("it dies") { cluster.crash("gone"); }
    SUBCASE("it leaves") { REQUIRE(cluster.leave("gone")); }
  };
  const auto subscribe_at_b = [&] {
    cluster.run_for(2s);  // so a and b do not purge together
    cluster.add_nodes({"b"});
    REQUIRE(cluster.settle());
    REQUIRE(cluster.start("a", {{.id = "mover", .type = "mover"}}));
  };
  SUBCASE("one node never met it") {
    publish_and_go();
    subscribe_at_b();
    REQUIRE(cluster.runs_on("mover").front() == "b");
  }
  SUBCASE("one node forgets it first") {
    subscribe_at_b();
    REQUIRE(cluster.migrate("a", "mover", "b"));
    publish_and_go();
    cluster.restart("gone");
    CHECK(diary().size() >= 10);
  }
  const auto heard = diary().size();
  for (int i = 0; i < 250; ++i) {  // until both have forgotten it
    REQUIRE(cluster.migrate("a", "mover", i % 2 == 0 ? "a" : "b"));
    cluster.run_for(300ms);
  }
  CHECK(diary().size() == heard);
}

TEST_CASE("topics: of a publisher that only its next node heard, a worker gets what came since it listens") {
  for (const std::string migration : {"cold_swap", "hot_swap"}) {
    for (const bool listened : {true, false}) {
      CAPTURE(migration);
      CAPTURE(listened);
      diary().clear();
      testing::Cluster cluster(Trip::options(1, migration));
      cluster.add_nodes({"a", "b", "c", "gone"});
      REQUIRE(cluster.settle());
      const auto listen = [&] {
        REQUIRE(cluster.start("b", {{.id = "mover", .type = "mover"}}));
        REQUIRE(cluster.runs_on("mover").front() != "a");
        REQUIRE(cluster.migrate("b", "mover", "b"));
      };
      if (listened) listen();
      REQUIRE(cluster.start("a", {{.id = "once", .type = "once"}}));
      REQUIRE(cluster.migrate("a", "once", "gone"));
      cluster.run_for(10ms);  // the route over its former node is drained
      cluster.cut("gone", "b");
      cluster.cut("gone", "c");
      REQUIRE(cluster.cast("gone", "once", Tell{}));
      cluster.run_for(10ms);
      cluster.crash("gone");
      cluster.run_for(listened ? 5s : 50ms);
      if (!listened) listen();
      REQUIRE(cluster.migrate("a", "mover", "c"));
      REQUIRE(diary().empty());
      REQUIRE(cluster.migrate("a", "mover", "a"));
      cluster.run_for(2s);
      CHECK(diary().size() == (listened ? 1 : 0));
    }
  }
}

TEST_CASE("topics: a worker that moves gets nothing from before its first node joined") {
  for (const std::string next : {"publisher", "other"}) {
    for (const bool cut : {false, true}) {
      CAPTURE(next);
      CAPTURE(cut);
      diary().clear();
      testing::Cluster cluster(Trip::options(1, "cold_swap"));
      cluster.add_nodes({"publisher", "other"});
      REQUIRE(cluster.settle());
      REQUIRE(cluster.start("publisher", {{.id = "once", .type = "once"}}));
      REQUIRE(cluster.migrate("publisher", "once", "publisher"));
      REQUIRE(cluster.cast("publisher", "once", Tell{}));
      cluster.run_for(5s);
      cluster.add_nodes({"b"});
      if (cut) cluster.cut("publisher", "b");
      cluster.run_for(cut ? 3s : 20ms);
      REQUIRE(cluster.start("b", {{.id = "mover", .type = "mover"}}));
      REQUIRE(cluster.runs_on("mover").front() == "b");
      REQUIRE(cluster.migrate("other", "mover", next));
      cluster.run_for(2s);
      CHECK(diary().empty());
    }
  }
}

TEST_CASE("topics: whoever subscribes again has missed nothing meanwhile") {
  for (const bool reliable : {false, true}) {
    World world(5);
    world.subscribe("b", "orders.*");
    world.publish("a", "orders.x", 1, reliable);
    world.cluster.run_for(100ms);
    world.cluster.node("b").submit(event::UnsubscribeTopic{protocol::SubscriberKind::program, 1, "orders.*"});
    for (int i = 2; i <= 9; ++i) world.publish("a", "orders.x", i, reliable);
    world.cluster.run_for(100ms);
    world.subscribe("b", "orders.*");
    world.publish("a", "orders.x", 10, reliable);
    world.cluster.run_for(100ms);
    const auto got = world.at("b", reliable);
    REQUIRE(got.size() == 2);
    CHECK(got[1].body == "10");
    CHECK(got[1].missed == 0);
  }
}

}  // namespace topics_test
