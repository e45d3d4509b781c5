// Client against real nodes: typed and raw requests, nodes that die while it works, keys, many at once.
#include <doctest/doctest.h>

#include <processhub/processhub.hpp>
#include <set>
#include <string>
#include <thread>

#include "tests/live/support/process_cluster.hpp"
#include "tests/support/counter_messages.hpp"

namespace client_test {

using live::eventually;
using live::ProcessCluster;
using namespace processhub;
using namespace counter_messages;
using namespace std::chrono_literals;

namespace {

struct Sleep {
  std::int64_t ms = 0;
  PROCESSHUB_FIELDS(ms)
};
struct Where {
  PROCESSHUB_FIELDS()
};
struct Place {
  std::string node{};
  std::string generation{};
  std::string role{};
  PROCESSHUB_FIELDS(node, generation, role)
};

Client connect_to(const ProcessCluster& cluster) {
  ClientConfig config;
  for (const auto& name : cluster.names()) config.nodes.push_back(cluster.endpoint(name));
  auto client = Client::connect(config);
  REQUIRE_MESSAGE(client.ok(), client.error().message);
  return std::move(*client);
}

void start_counters(Client& client, int count) {
  std::vector<ChildSpec> specs;
  for (int i = 0; i < count; ++i) {
    ChildSpec spec;
    spec.id = "c" + std::to_string(i);
    spec.type = "counter";
    specs.push_back(std::move(spec));
  }
  auto started = client.start_children(std::move(specs)).get();
  REQUIRE_MESSAGE(started.ok(), started.error().message);
  REQUIRE(started->status == CallStatus::ok);
}

}  // namespace

TEST_CASE("client: starts, looks up, calls, casts, moves and stops children as a hub does") {
  ProcessCluster cluster;
  cluster.start({"a", "b", "c"});
  auto client = connect_to(cluster);
  ChildSpec spec;
  spec.id = "x";
  spec.type = "counter";
  spec.args = CounterArgs{5};
  spec.metadata = {{"k", "v"}};
  auto started = client.start_child(spec).get();
  REQUIRE(started.ok());
  REQUIRE(started->first() != nullptr);
  CHECK(started->first()->instances.size() == 1);
  CHECK(client.start_child(spec).get().error().code == ErrorCode::already_started);

  REQUIRE(client.cast("x", Add{2}).ok());
  auto total = client.call<Total>("x", Add{3}).get();
  REQUIRE_MESSAGE(total.ok(), total.error().message);
  CHECK(total->total == 10);
  CHECK(client.call_raw("x", "get", encode(Get{}), 5s, true).get().ok());

  auto child = client.lookup("x").get();
  REQUIRE_MESSAGE(child.ok(), child.error().message);
  CHECK(child->spec.metadata == Metadata{{"k", "v"}});
  REQUIRE(child->active() != nullptr);
  const auto place = client.call<Place>("x", Where{}).get();
  REQUIRE(place.ok());
  CHECK(child->active()->ref.node.name() == place->node);
  CHECK(child->active()->generation.str() == place->generation);

  const auto nodes = client.nodes().get();
  REQUIRE(nodes.ok());
  CHECK(nodes->size() == 3);
  CHECK(client.list().get()->size() == 1);
  CHECK(client.update_metadata("x", {{"n", "1"}}).get().ok());
  CHECK(client.lookup("x").get().value().spec.metadata == Metadata{{"n", "1"}});

  const std::string elsewhere = place->node == "a" ? "b" : "a";
  CHECK(client.migrate("x", elsewhere).get().ok());
  CHECK(client.call<Place>("x", Where{}).get().value().node == elsewhere);
  CHECK(client.stop_child("x").get().value().status == CallStatus::ok);
}

TEST_CASE("client: a list of thousands comes in pages and is given as one") {
  ProcessCluster cluster;
  cluster.start(std::vector<std::string>{"a"});
  auto client = connect_to(cluster);
  std::vector<ChildSpec> specs(2'500);
  for (std::size_t i = 0; i < specs.size(); ++i) {
    specs[i].id = "c" + std::to_string(10'000 + i);
    specs[i].type = "counter";
    specs[i].parent = i > 0 ? "c10000" : "";
  }
  REQUIRE(client.start_children(specs).get().value().status == CallStatus::ok);
  const auto all = client.list().get();
  REQUIRE_MESSAGE(all.ok(), all.error().message);
  REQUIRE(all->size() == specs.size());
  for (std::size_t i = 0; i < specs.size(); ++i) CHECK((*all)[i].spec.id == specs[i].id);
  CHECK(client.children_of("").get()->empty());
  CHECK(client.children_of("c10000").get()->size() == specs.size() - 1);
}

TEST_CASE(
    "client: a start and a stop of very many go in parts, and a part that is refused denies no earlier one") {
  constexpr std::size_t kPart = 100'000;
  ProcessCluster cluster;
  cluster.start("a", {"--max_message_size", "24MiB"});
  auto client = connect_to(cluster);
  std::vector<ChildSpec> specs(kPart + 2);
  for (std::size_t i = 0; i < specs.size(); ++i)
    specs[i] = {.id = "c" + std::to_string(i),
                .type = "counter",
                .tag = i < 1'500   ? "red"
                       : i < 1'600 ? "blue"
                                   : ""};
  specs.back().id = "c0";
  CHECK(client.start_children(specs).get().error().code == ErrorCode::invalid);
  CHECK(client.list().get()->empty());

  specs.back() = {.id = "c", .type = "counter", .args = std::string(15U << 20, 'x')};  // over half a message
  const auto started = client.start_children(specs, {.timeout = 100s}).get();
  REQUIRE_MESSAGE(started.has_report(), started.error().message);
  CHECK(started->status == CallStatus::partial);
  CHECK(started->children.size() == specs.size());
  CHECK(started->ids().size() == kPart);

  const Promise<std::size_t> tagged;  // a callback may wait for a short list
  client.call<void>("c0", Sleep{50}).then([&](const auto&) {
    tagged.complete(client.by_tag("blue").get()->size());
  });
  CHECK(*tagged.future().get() == 100);
  CHECK(client.by_tag("red").get()->size() == 1'500);

  REQUIRE(client.ensure_child({.id = "cz", .type = "counter", .metadata = {{"team", "ops"}}}).get());
  CHECK(client.by_metadata({{"team", "ops"}}).get()->size() == 1);
  const auto stopped = client.stop_by_prefix("c", {100s}).get();
  REQUIRE_MESSAGE(stopped.ok(), stopped.error().message);
  CHECK(stopped->status == CallStatus::ok);
  CHECK(stopped->children.size() == kPart + 1);
  CHECK(client.list().get()->empty());
}

TEST_CASE("client: a broadcast reaches every child with the tag, wherever it runs") {
  ProcessCluster cluster;
  cluster.start(std::vector<std::string>{"a", "b"});
  auto client = connect_to(cluster);
  std::vector<ChildSpec> specs(8);
  for (std::size_t i = 0; i < specs.size(); ++i) {
    specs[i].id = "c" + std::to_string(i);
    specs[i].type = "counter";
    specs[i].tag = i == 0 ? "blue" : "red";
  }
  REQUIRE(client.start_children(specs).get().value().status == CallStatus::ok);
  REQUIRE(client.broadcast("red", Add{3}).ok());
  const auto total = [&](std::size_t i) { return client.call<Total>(specs[i].id, Get{}).get()->total; };
  for (std::size_t i = 1; i < specs.size(); ++i) CHECK(eventually([&] { return total(i) == 3; }));
  CHECK(total(0) == 0);
}

TEST_CASE("client: every error says what became of the message") {
  ProcessCluster cluster;
  cluster.start("a");
  auto client = connect_to(cluster);
  start_counters(client, 1);
  const auto code = [](const auto& answer) { return answer.ok() ? ErrorCode{} : answer.error().code; };
  CHECK(code(client.call<Total>("nobody", Get{}).get()) == ErrorCode::no_such_child);
  CHECK(code(client.lookup("nobody").get()) == ErrorCode::no_such_child);
  CHECK(code(client.call<Total>("c0", Crash{}).get()) == ErrorCode::worker_crashed);
  CHECK(code(client.call_raw("c0", "nonsense", {}).get()) == ErrorCode::no_such_message);
  CHECK(code(client.call<Total>("c0", Sleep{300}, 30ms).get()) == ErrorCode::timeout);
  CHECK(client.ask("nonsense", {}).get().value().code == ErrorCode::invalid);
  CHECK(delivered(ErrorCode::no_such_child) == Delivered::no);
  CHECK(delivered(ErrorCode::worker_crashed) == Delivered::yes);
  CHECK(delivered(ErrorCode::timeout) == Delivered::unknown);

  auto in_flight = client.call<Total>("c0", Sleep{10'000}, 20s);
  REQUIRE(eventually([&] { return client.call<Total>("nobody", Get{}).get().error().code != ErrorCode{}; }));
  cluster.kill("a");
  CHECK(code(in_flight.get()) == ErrorCode::node_down);
  const auto unsent = client.call<Total>("c0", Get{}, 300ms).get();
  CHECK(code(unsent) == ErrorCode::refused);
  client.close();
  CHECK(code(client.call<Total>("c0", Get{}).get()) == ErrorCode::stopped);
}

TEST_CASE("client: wrong addresses and nobody there are errors of connect") {
  CHECK(Client::connect({}).error().code == ErrorCode::invalid);
  ClientConfig wrong;
  wrong.nodes = {"127.0.0.1"};
  CHECK(Client::connect(wrong).error().code == ErrorCode::invalid);
  ClientConfig nobody;
  nobody.nodes = {"tcp://127.0.0.1:1"};
  nobody.connect_timeout = 300ms;
  CHECK(Client::connect(nobody).error().code == ErrorCode::node_down);
}

TEST_CASE("client: goes on with another node when the one it talks to is killed") {
  ProcessCluster cluster;
  cluster.start({"a", "b", "c"});
  auto client = connect_to(cluster);
  start_counters(client, 30);
  REQUIRE(eventually([&] { return cluster.each_runs_once(30); }));
  const std::string first(client.node().name());
  cluster.kill(first);
  const auto all_answer = [&] {
    for (int i = 0; i < 30; ++i)
      if (!client.call<Total>("c" + std::to_string(i), Get{}, 1s).get()) return false;
    return true;
  };
  CHECK(eventually(all_answer));
  CHECK(std::string(client.node().name()) != first);
}

TEST_CASE("client: calls that may be repeated all have an answer, though nodes are killed under them") {
  ProcessCluster cluster;
  cluster.start({"a", "b", "c", "d"});
  auto client = connect_to(cluster);
  constexpr int kChildren = 20;
  start_counters(client, kChildren);
  const CallOptions often{30s, {}, true};
  for (const std::string victim : {"b", "c"}) {
    std::vector<Future<Total>> open;
    const auto call_all = [&] {
      for (int i = 0; i < 200; ++i)
        open.push_back(client.call<Total>("c" + std::to_string(i % kChildren), Get{}, often));
    };
    call_all();
    cluster.kill(victim);
    call_all();
    for (auto& one : open) {
      const auto answer = one.get();
      CHECK_MESSAGE(answer.ok(), answer.error().message);
    }
  }
  const auto nobody = client.call<Total>("nobody", Get{}, often).get();
  REQUIRE_FALSE(nobody.ok());
  CHECK(nobody.error().code == ErrorCode::no_such_child);
}

TEST_CASE("client: messages to one child keep their order, and thousands of calls find their answers") {
  ProcessCluster cluster;
  cluster.start({"a", "b", "c"});
  auto client = connect_to(cluster);
  constexpr int kChildren = 20;
  constexpr int kRounds = 100;
  start_counters(client, kChildren);
  std::vector<std::vector<Future<Total>>> answers(kChildren);
  for (int round = 1; round <= kRounds; ++round) {
    for (int i = 0; i < kChildren; ++i) {
      const auto id = "c" + std::to_string(i);
      REQUIRE(client.cast(id, Add{1'000}).ok());
      answers[static_cast<std::size_t>(i)].push_back(client.call<Total>(id, Add{1}, 20s));
    }
  }
  for (const auto& of_child : answers) {
    for (int round = 1; round <= kRounds; ++round) {
      const auto total = of_child[static_cast<std::size_t>(round - 1)].get();
      REQUIRE_MESSAGE(total.ok(), total.error().message);
      REQUIRE(total->total == round * 1'001);
    }
  }
}

TEST_CASE("client: its last casts arrive, whether it is destroyed or closed by two threads") {
  ProcessCluster cluster;
  cluster.start(std::vector<std::string>{"a"});
  auto client = connect_to(cluster);
  start_counters(client, 1);
  for (int i = 0; i < 20; ++i) {
    auto brief = connect_to(cluster);
    REQUIRE(brief.cast("c0", Add{1}).ok());
    if (i % 2 == 0) continue;
    const std::jthread other([&] { brief.close(); });
    brief.close();
  }
  const auto total = client.call<Total>("c0", Get{}).get();
  REQUIRE(total.ok());
  CHECK(total->total == 20);
}

TEST_CASE("client: knows the other nodes when connect returns") {
  ProcessCluster cluster;
  cluster.start(std::vector<std::string>{"a", "b"});
  auto client = Client::connect({.nodes = {cluster.endpoint("a")}});
  REQUIRE(client.ok());
  cluster.kill("a");
  CHECK(eventually([&] { return client->node().name() == "b"; }));
}

TEST_CASE("client: the longest timeouts do not overflow") {
  constexpr auto kForEver = std::chrono::milliseconds::max();
  ProcessCluster cluster;
  cluster.start(std::vector<std::string>{"a", "b"});
  auto client = Client::connect({.nodes = {cluster.endpoint("a")}, .connect_timeout = kForEver});
  REQUIRE(client.ok());
  REQUIRE(client->start_child({.id = "c0", .type = "counter"}, {.timeout = kForEver}).get().ok());
  for (const char* node : {"a", "b"}) CHECK(client->migrate("c0", node, kForEver).get().ok());
  CHECK(client->join(cluster.endpoint("b"), kForEver).get().ok());
  const auto slow = client->call_raw("c0", "sleep", encode(Sleep{50}), kForEver).wait_for(kForEver);
  REQUIRE(slow.has_value());
  CHECK(slow->ok());
  CHECK(client->stop_child("c0", {.timeout = kForEver}).get().ok());
}

}  // namespace client_test
