// A reader that reconnects to any node gets each reliable publication once and in order, or is told of a gap.
#include <doctest/doctest.h>

#include <map>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "core/protocol/topics/topic_reader.hpp"
#include "processhub/message.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace topic_readers_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;
namespace event = processhub::protocol::event;
namespace effect = processhub::protocol::effect;

/// A browser, and the part of a gateway that serves it.
class Reader final : public ClusterObserver {
 public:
  explicit Reader(SimCluster& cluster) : cluster_(cluster) { cluster.observe(*this); }

  void connect(const std::string& name) {
    disconnect();
    node_ = cluster_.node(name).id();
    reader_ =
        last_id_.empty() ? protocol::TopicReader() : protocol::TopicReader(EventId::parse(last_id_).value());
    of_node_ = {};
    ++subscription_;
    ask_position();
    submit(event::SubscribeTopic{protocol::SubscriberKind::program, subscription_, "news.>"});
  }
  void disconnect() {
    submit(event::UnsubscribeTopic{protocol::SubscriberKind::program, subscription_});
    node_ = {};
    page_ = nullptr;
  }
  bool is_connected() const { return cluster_.find(node_) != nullptr; }
  void ask_position() { submit(event::AskTopicPosition{subscription_, now()}); }

  void catch_up() {
    if (!is_connected() || !reader_.is_catching_up()) return;
    if (page_ == nullptr) {
      page_ = &cluster_.call(node_.name(), "the publications", std::string(kReplayMessage),
                             encode(reader_.next_request("news.>", now())), 5s);
    } else if (page_->completions != 0) {
      if (!page_->ok()) return disconnect();
      auto page = decode<ReplayPage>(std::exchange(page_, nullptr)->answer).value();
      missed += page.missed;
      forwarded += page.is_forwarded ? 1 : 0;
      reader_.on_page(std::move(page), [this](const auto& one, const EventId& id) { receive(one, id); });
    }
  }

  std::map<std::string, std::vector<int>> numbers{};  ///< by topic
  std::uint64_t missed = 0;
  int forwarded = 0;

 private:
  std::uint64_t now() const { return static_cast<std::uint64_t>(cluster_.now() / 1ms); }
  void submit(protocol::Event event) {
    if (is_connected()) cluster_.node(node_.name()).submit(std::move(event));
  }
  void receive(const TopicMessage& publication, const EventId& id) {
    numbers[publication.topic].push_back(std::stoi(publication.body));
    last_id_ = id.str();
  }
  void on_effect(const SimNode& node, const protocol::Effect& e) override {
    const auto* delivery = get_if<effect::TopicDelivery>(&e);
    if (delivery == nullptr || node.id() != node_ || delivery->subscription != subscription_) return;
    const auto& message = *delivery->message;
    if (message.topic.empty()) {
      of_node_ = {message.number, decode<TopicPosition>(message.body).value()};
      last_id_ = reader_.id_beside(of_node_).value_or(of_node_).str();
      return;
    }
    of_node_.position.advance(message);
    if (!reader_.takes(message)) return;
    missed += message.missed;
    receive(message, reader_.id_beside(of_node_).value_or(of_node_));
  }

  SimCluster& cluster_;
  NodeId node_{};
  std::uint64_t subscription_ = 0;
  protocol::TopicReader reader_{};
  EventId of_node_{};
  std::string last_id_{};
  const Operation* page_ = nullptr;
};

struct World {
  explicit World(std::uint64_t seed)
      : cluster({seed,
                 {},
                 HubConfig::from_text("gateway = 127.0.0.1:0").value(),
                 {},
                 1h,
                 std::make_shared<UserClasses>()}),
        random(seed) {
    for (const auto& name : names) boot(name);
    cluster.run_for(3s);
    reader.connect(names[seed % 3]);
    cluster.run_for(10ms);
  }
  /// Its incarnation follows the clock, as that of a real node.
  void boot(const std::string& name) {
    cluster.add_node(name, names, {}, {}, static_cast<std::uint64_t>(1 + cluster.now() / 1ms));
  }
  /// Each incarnation publishes on a topic of its own. A lost reader reconnects after about half a second.
  void run(Duration duration) {
    for (const auto end = cluster.now() + duration; cluster.now() < end; cluster.run_for(10ms)) {
      auto& node = cluster.node(names[random() % 3]);
      if (publishes && node.running() && node.name() != leaving && node.cluster().joined) {
        const auto topic = "news." + node.name() + std::to_string(node.id().incarnation());
        node.submit(event::PublishTopic{topic, "m", std::to_string(++published[topic]) + padding, true});
        node.submit(event::PublishTopic{"other", "m", "0", random() % 2 == 0});
      }
      if (reconnects && !reader.is_connected() && node.running() && random() % 50 == 0)
        reader.connect(node.name());
      if (random() % 100 == 0) reader.ask_position();
      reader.catch_up();
    }
  }
  void restart_gracefully(const std::string& name) {
    cluster.leave(leaving = name);
    while (cluster.node(name).running()) run(10ms);
    run(random() % 2 * 500ms);
    boot(name);
    leaving.clear();
    run(1s + random() % 3 * 1s);
  }
  void finish() {
    publishes = false;
    reconnects = true;
    run(15s);
    REQUIRE(reader.is_connected());
    for (const auto& topic : reader.numbers)
      REQUIRE_MESSAGE(std::ranges::adjacent_find(topic.second, std::greater_equal()) == topic.second.end(),
                      topic.first);
  }
  bool has_all(const std::string& topic) { return std::ssize(reader.numbers[topic]) == published[topic]; }
  bool has_all() {
    return std::ranges::all_of(published, [this](const auto& one) { return has_all(one.first); });
  }

  const std::vector<std::string> names{"a", "b", "c"};
  SimCluster cluster;
  Reader reader{cluster};
  std::mt19937_64 random;
  std::map<std::string, int> published{};
  std::string leaving{};
  std::string padding{};
  bool publishes = true;
  bool reconnects = true;
};

TEST_CASE("topic readers: a rolling restart loses nothing, also on a network that loses") {
  int forwarded = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    World world(seed);
    if (seed % 2 == 0) world.cluster.faults().pub_loss = 0.1;
    world.run(1s);
    for (const auto& name : world.names) world.restart_gracefully(name);
    world.finish();
    CHECK(world.has_all());
    if (seed % 2 != 0) CHECK(world.reader.missed == 0);  // nobody knows the topic of a lost lossy one
    forwarded += world.reader.forwarded;
  }
  CHECK(forwarded > 0);
}

TEST_CASE("topic readers: after crashes, each gap is reported") {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    World world(seed);
    world.cluster.faults().pub_loss = 0.1;
    for (int round = 0; round < 4; ++round) {
      world.run(world.random() % 30 * 100ms);
      const auto& victim = world.names[world.random() % 3];
      world.cluster.crash(victim);
      if (world.random() % 2 == 0) world.reader.disconnect();
      world.run(world.random() % 10 * 100ms);
      world.boot(victim);
    }
    world.run(3s);
    world.finish();
    // The last publications of a crashed node may have reached nobody.
    for (const auto& topic : world.reader.numbers)
      CHECK_MESSAGE((std::ssize(topic.second) == topic.second.back() || world.reader.missed > 0),
                    topic.first);
    for (const auto* node : world.cluster.running_nodes())
      CHECK((world.has_all("news." + node->name() + std::to_string(node->id().incarnation())) ||
             world.reader.missed > 0));
  }
}

TEST_CASE("topic readers: a long absence is replayed in pages") {
  World world(1);
  world.reader.disconnect();
  world.reconnects = false;
  world.run(40s);
  world.finish();
  CHECK(world.has_all());
  CHECK(world.reader.missed == 0);
}

TEST_CASE("topic readers: what no node has any more is reported as missed") {
  World world(1);
  world.reader.disconnect();
  world.reconnects = false;
  SUBCASE("it was evicted") {
    world.padding.assign(100'000, ' ');
    world.run(4s);
  }
  SUBCASE("all nodes were restarted") {
    world.run(100ms);
    for (const auto& name : world.names) world.cluster.crash(name);
    for (const auto& name : world.names) world.boot(name);
    world.run(3s);
  }
  SUBCASE("it was lossy") {
    world.cluster.node("b").submit(event::PublishTopic{"news.lossy", "m", "1", false});
    world.published["news.lossy"] = 1;
    world.run(10ms);
  }
  world.finish();
  CHECK_FALSE(world.has_all());
  CHECK(world.reader.missed > 0);
}

}  // namespace topic_readers_test
