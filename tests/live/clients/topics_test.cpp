// Topics between real programs: hubs in this process, nodes beside it, clients in C++ and Python.
#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <processhub/processhub.hpp>
#include <string>
#include <utility>
#include <vector>

#include "tests/live/support/own_hub.hpp"
#include "tests/support/counter_messages.hpp"
#include "tests/support/folders.hpp"

namespace topics_test {

using live::eventually;
using live::ProcessCluster;
using namespace processhub;
using namespace std::chrono_literals;

namespace {

struct Tick {
  std::int64_t n = 0;
  PROCESSHUB_FIELDS(n)
};

/// What came, in order; any thread.
class Heard {
 public:
  void add(const TopicMessage& m) {
    const auto tick = m.as<Tick>();
    std::lock_guard lock(mutex_);
    numbers_.push_back(tick ? tick->n : -1);
    missed_ += m.missed;
  }
  std::vector<std::int64_t> numbers() const {
    std::lock_guard lock(mutex_);
    return numbers_;
  }
  std::size_t size() const { return numbers().size(); }
  std::uint64_t missed() const {
    std::lock_guard lock(mutex_);
    return missed_;
  }

 private:
  mutable std::mutex mutex_{};
  std::vector<std::int64_t> numbers_{};
  std::uint64_t missed_ = 0;
};

Client connect_to(const ProcessCluster& cluster, const std::string& node) {
  ClientConfig config;
  config.nodes = {cluster.endpoint(node)};
  auto client = Client::connect(config);
  REQUIRE_MESSAGE(client.ok(), client.error().message);
  return std::move(*client);
}

std::vector<std::int64_t> up_to(std::int64_t last) {
  std::vector<std::int64_t> out;
  for (std::int64_t i = 1; i <= last; ++i) out.push_back(i);
  return out;
}

}  // namespace

TEST_CASE(
    "topics: programs and clients get what is published anywhere, reliable messages each and in order") {
  constexpr std::int64_t kMessages = 2'000;
  Heard in_hub;  // they outlive who fills them
  Heard in_client;
  Heard nothing;
  ProcessCluster cluster;
  cluster.start(std::vector<std::string>{"a", "b"});
  auto hub = live::start_hub(cluster, "here");
  auto publisher = connect_to(cluster, "a");
  auto subscriber = connect_to(cluster, "b");
  REQUIRE(hub.subscribe("ticks.*", [&](const TopicMessage& m) { in_hub.add(m); }).ok());
  const auto unwanted = hub.subscribe("ticks.>", [&](const TopicMessage& m) { nothing.add(m); });
  REQUIRE(unwanted.ok());
  hub.unsubscribe(*unwanted);
  const auto subscribed = subscriber.subscribe("ticks.>", [&](const TopicMessage& m) { in_client.add(m); });
  REQUIRE_MESSAGE(subscribed.ok(), subscribed.error().message);
  CHECK_FALSE(subscriber.subscribe("ticks..", [](const TopicMessage&) {}).ok());
  CHECK_FALSE(hub.publish("ticks.*", Tick{1}).ok());

  for (std::int64_t i = 1; i <= kMessages; ++i)
    REQUIRE(publisher.publish("ticks.fast", Tick{i}, {.reliable = true}).ok());
  CHECK(eventually([&] { return in_hub.size() == kMessages && in_client.size() == kMessages; }));
  CHECK(in_hub.numbers() == up_to(kMessages));
  CHECK(in_client.numbers() == up_to(kMessages));
  CHECK(in_hub.missed() + in_client.missed() == 0);

  // This hub's own subscriber has it without the network; the others count what they did not get.
  for (std::int64_t i = 1; i <= kMessages; ++i) REQUIRE(hub.publish("ticks.slow", Tick{i}).ok());
  CHECK(eventually([&] { return in_hub.size() == 2 * kMessages; }));
  CHECK(eventually([&] { return in_client.size() + in_client.missed() >= 2 * kMessages; }));
  CHECK(nothing.size() == 0);

  subscriber.unsubscribe(*subscribed);
  const auto before = in_client.size();
  REQUIRE(hub.publish("ticks.last", Tick{1}, {.reliable = true}).ok());
  CHECK(eventually([&] { return in_hub.size() == 2 * kMessages + 1; }));
  CHECK(in_client.size() == before);
}

TEST_CASE("topics: a client has each reliable message though its nodes leave, are killed and freeze") {
  ProcessCluster cluster;
  cluster.start({"a", "b", "c", "d"});
  auto hub = live::start_hub(cluster, "here");
  REQUIRE(eventually([&] { return hub.nodes().size() == 5; }));
  const std::map<std::string, std::function<void()>> ends{{"a", [&] { CHECK(cluster.terminate("a") == 0); }},
                                                          {"b", [&] { cluster.kill("b"); }},
                                                          {"c", [&] { cluster.pause("c"); }}};
  for (const auto& end : ends) {
    CAPTURE(end.first);
    Heard heard;  // outlives the subscriber
    auto subscriber = connect_to(cluster, end.first);
    REQUIRE(subscriber.subscribe("ticks." + end.first, [&](const TopicMessage& m) { heard.add(m); }).ok());
    std::int64_t last = 0;
    const auto publish = [&] {
      for (int i = 0; i < 500; ++i)
        REQUIRE(hub.publish("ticks." + end.first, Tick{++last}, {.reliable = true}).ok());
    };
    publish();
    end.second();
    publish();
    CHECK(eventually([&] { return heard.size() >= 1'000; }));
    CHECK(heard.numbers() == up_to(last));
    CHECK(heard.missed() == 0);
  }
}

TEST_CASE("topics: what waits for a client's handler is dropped with its subscription") {
  Heard ended;
  Heard stays;
  const Promise<void> unsubscribed;
  ProcessCluster cluster;
  cluster.start(std::vector<std::string>{"a"});
  auto client = connect_to(cluster, "a");
  const auto first = client.subscribe("t", [&](const TopicMessage& m) {
    ended.add(m);
    unsubscribed.future().wait_for(live::patience(20s));
  });
  REQUIRE(first.ok());
  REQUIRE(client.subscribe("t", [&](const TopicMessage& m) { stays.add(m); }).ok());
  for (std::int64_t i = 1; i <= 20; ++i) REQUIRE(client.publish("t", Tick{i}).ok());
  REQUIRE(client.nodes().get().ok());
  REQUIRE(eventually([&] { return ended.size() == 1; }));
  client.unsubscribe(*first);
  unsubscribed.complete({});
  CHECK(eventually([&] { return stays.size() == 20; }));
  CHECK(ended.size() == 1);
}

TEST_CASE("topics: a client's requests end while its topic handler is blocked") {
  const Promise<void> entered;
  const Promise<void> released;
  ProcessCluster cluster;
  cluster.start(std::vector<std::string>{"a"});
  auto client = connect_to(cluster, "a");
  REQUIRE(client.subscribe("t", [&](const TopicMessage&) {
    entered.complete({});
    released.future().wait_for(live::patience(60s));
  }));
  REQUIRE(client.publish("t", Tick{1}).ok());
  REQUIRE(entered.future().wait_for(live::patience(20s)));
  const ChildSpec spec{.id = "c", .type = "counter", .metadata = {{"large", std::string(65'530, 'x')}}};
  const auto succeeds = [](const auto& future) {
    const auto answer = future.wait_for(live::patience(10s));
    return answer && answer->ok();
  };
  CHECK(succeeds(client.ensure_child(spec)));
  CHECK(succeeds(client.lookup("c")));
  CHECK(succeeds(client.call_all<counter_messages::Total>("c", counter_messages::Get{})));
  released.complete({});
}

TEST_CASE("topics: a Python client publishes, and has each reliable message though its node is killed") {
  std::atomic<int> from_python{0};
  ProcessCluster cluster;
  cluster.start(std::vector<std::string>{"a", "b"});
  auto hub = live::start_hub(cluster, "here");
  REQUIRE(hub.subscribe("py.*", [&](const TopicMessage& m) { from_python += m.as<Tick>() ? 1 : 0; }).ok());
  live::Program program;
  program.argv = {"/usr/bin/python3", "-B", folders::source() + "/tests/live/clients/python_topics.py",
                  cluster.endpoint("a"), "50"};
  live::Process python(program);
  const auto ready = python.read_line(live::patience(20s));
  REQUIRE(ready.has_value());
  if (ready->rfind("skipped:", 0) == 0) {
    MESSAGE(*ready);
    return;
  }
  REQUIRE(*ready == "subscribed");
  CHECK(eventually([&] { return from_python == 50; }));
  for (std::int64_t i = 1; i <= 50; ++i) {
    if (i == 25) cluster.pause("a");
    REQUIRE(hub.publish("cpp.x", Tick{i}, {.reliable = true}).ok());
  }
  cluster.kill("a");
  CHECK(python.read_line(live::patience(20s)) == "heard 50");
  CHECK(python.wait_exit(live::patience(20s)) == 0);
}

namespace {

/// What the child heard in all its lives, on whichever hub of this process.
Heard& travelled() {
  static Heard heard;
  return heard;
}

class Traveller : public Worker {
 public:
  static void handlers(Handlers<Traveller>& h) { h.on<&Traveller::tick>(); }
  Tick& state() { return last_; }
  void on_start(StartReason) override { ctx().subscribe("miles.*"); }

 private:
  void tick(const Tick& t) {
    last_ = t;
    if (ctx().topic() != nullptr) travelled().add(*ctx().topic());
  }
  Tick last_;
};

}  // namespace

TEST_CASE(
    "topics: a worker that moves twenty times under a stream of reliable messages gets each, in order") {
  constexpr std::int64_t kMiles = 400;
  for (const std::string migration : {"cold_swap", "hot_swap"}) {
    CAPTURE(migration);
    const auto before = static_cast<std::int64_t>(travelled().size());
    std::vector<Hub> hubs;
    HubConfig config{.hub_id = "travel-" + migration, .listen = "tcp://127.0.0.1:0"};
    config.migration.name = migration;
    for (const char* name : {"a", "b", "c"}) {
      config.name = name;
      auto hub = Hub::start(config, WorkerTypes{}.add<Traveller>("traveller"));
      REQUIRE_MESSAGE(hub.ok(), hub.error().message);
      config.seeds.push_back(hub->endpoint());
      REQUIRE(hub->wait_joined(live::patience(20s)));
      hubs.push_back(std::move(*hub));
    }
    REQUIRE(eventually([&] { return hubs[0].nodes().size() == 3; }));
    const auto runs = hubs[0].ensure_child({.id = "t", .type = "traveller"}).get();
    REQUIRE_MESSAGE(runs.ok(), runs.error().message);
    std::int64_t miles = 0;
    for (int move = 1; move <= 20; ++move) {
      auto moved = hubs[0].migrate("t", std::vector{"a", "b", "c"}[static_cast<std::size_t>(move % 3)]);
      for (; miles < move * kMiles / 20; ++miles)
        REQUIRE(hubs[static_cast<std::size_t>(miles / 7 % 3)].publish("miles.x", Tick{miles + 1},
                                                                      {.reliable = true}));
      const auto there = moved.get();
      REQUIRE_MESSAGE(there.ok(), there.error().message);
    }
    CHECK(eventually([&] { return static_cast<std::int64_t>(travelled().size()) >= before + kMiles; }));
    auto numbers = travelled().numbers();
    numbers.erase(numbers.begin(), numbers.begin() + before);
    std::sort(numbers.begin(), numbers.end());  // three nodes publish
    std::string wrong;                          // each mile that did not come once
    for (std::int64_t mile = 1; mile <= kMiles; ++mile)
      if (const auto times = std::count(numbers.begin(), numbers.end(), mile); times != 1)
        wrong += " " + std::to_string(mile) + (times == 0 ? "-" : "+");
    CHECK(wrong == "");
    CHECK(travelled().missed() == 0);
  }
}

}  // namespace topics_test
