// A publication that was accepted is delivered or reported, and its copies are stored: while a client has no
// node, across a restart, if a worker cannot read it, and in a burst that the store cannot take.
#include <doctest/doctest.h>

#include <algorithm>
#include <numeric>
#include <stdexcept>

#include "core/api/call_answer.hpp"
#include "core/api/publishing.hpp"
#include "processhub/testing.hpp"
#include "transport/sim/engine/sim_cluster.hpp"
#include "transport/sim/node/sim_client.hpp"

namespace accepted_publications_test {
namespace {

using namespace processhub;
using namespace std::chrono_literals;
using Numbers = std::vector<int>;

// clang-format off
struct Sale  { int number = 0; PROCESSHUB_FIELDS(number) };
struct OtherSale { static constexpr std::string_view ph_name = "sale"; std::string number{}; PROCESSHUB_FIELDS(number) };
struct Burst { using ph_answer = int; std::string topic{}; int count = 0; PROCESSHUB_FIELDS(topic, count) };
struct Seen  { Numbers numbers{}; std::uint64_t missed = 0; PROCESSHUB_FIELDS(numbers, missed) };
struct Read  { using ph_answer = Seen; PROCESSHUB_FIELDS() };
// clang-format on

struct Shop : Worker {
  static void handlers(Handlers<Shop>& h) { h.on<&Shop::sale>().on<&Shop::read>().on<&Shop::burst>(); }
  Seen& state() { return seen; }
  void sale(const Sale& m) { seen.numbers.push_back(m.number); }
  Seen read(const Read& /*unused*/) const { return seen; }
  /// Returns how many were accepted.
  int burst(const Burst& m) {
    int accepted = 0;
    try {
      for (; accepted < m.count; ++accepted) ctx().publish(m.topic, Sale{accepted}, {.reliable = true});
    } catch (const std::runtime_error&) {
      return accepted;
    }
    return accepted;
  }
  Seen seen{};
};

struct Board : Shop {
  static void handlers(Handlers<Board>& h) { h.on<&Board::sale>().on<&Board::read>().on<&Board::missed>(); }
  void on_start(StartReason /*reason*/) override { ctx().subscribe("prices.*"); }
  void missed(const Missed& loss) { seen.missed += loss.exact ? loss.count : 0; }
};

struct WaitingBoard : Board {
  static void handlers(Handlers<WaitingBoard>& h) {
    h.on<&WaitingBoard::wait>().on<&WaitingBoard::read>().on<&WaitingBoard::missed>();
  }
  Task<> wait(Sale m) {
    co_await ctx().sleep(1ms);
    sale(m);
  }
};

struct TransactionalBoard : Board {
  static void handlers(Handlers<TransactionalBoard>& h) {
    h.on<&TransactionalBoard::sale>(transactional).on<&TransactionalBoard::read>();
    h.on<&TransactionalBoard::missed>();
  }
};

Numbers first_numbers(int count) {
  Numbers numbers(static_cast<std::size_t>(count));
  std::iota(numbers.begin(), numbers.end(), 0);
  return numbers;
}

// -- clients

/// A node a, and its client.
struct Remote {
  explicit Remote(const sim::ClusterOptions& options = {}, bool one_node = false) : cluster(options) {
    cluster.add_node("a", {"a"});
    cluster.run_for(3s);
    client = &cluster.add_client("client", {"a"}, one_node);
    cluster.run_for(100ms);
  }
  Result<void> publish(int number, const std::string& topic = "prices.tin") {
    return client->tell(
        {.kind = protocol::ClientRequest::Kind::admin,
         .content = {"publish", encode(PublishArgs{topic, "sale", encode(Sale{number}), true})},
         .deadline = cluster.now() + 5s});
  }
  sim::SimClient& listen(const std::string& name, const std::string& node) {
    auto& listener = cluster.add_client(name, {node});
    listener.subscribe({"prices.*"});
    cluster.run_for(100ms);
    return listener;
  }
  void leave(const std::string& node) {
    cluster.leave(node);
    REQUIRE(cluster.run_until([&] { return !cluster.node(node).running(); }, 1min));
  }

  sim::SimCluster cluster;
  sim::SimClient* client = nullptr;
};

Numbers heard_by(const sim::SimClient& client) {
  Numbers numbers;
  for (const auto& message : client.heard()) numbers.push_back(decode<Sale>(message.body).value().number);
  return numbers;
}

std::vector<Missed> reliable_reports(const sim::SimClient& client) {
  auto reports = client.missed();
  std::erase_if(reports, [](const Missed& loss) { return !loss.reliable; });
  return reports;
}

// -- durable subscriptions

std::vector<DurableSubscription> sections() { return {{"each", "sales.{key}", "sale", "shop/{key}"}}; }

struct SkipLog : sim::ClusterObserver {
  void on_effect(const sim::SimNode& /*node*/, const protocol::Effect& effect) override {
    const auto* line = get_if<protocol::effect::Log>(&effect);
    if (line != nullptr && line->text.contains("subscription 'each' skips the message 'trade'")) ++lines;
  }
  int lines = 0;
};

/// Without the entity type "shop", the copies stay in the store.
testing::ClusterOptions market(std::uint32_t inbox_limit, bool has_shops) {
  testing::ClusterOptions options{.config = {.inbox_limit = inbox_limit, .subscriptions = sections()}};
  options.types.add<Shop>("till");
  if (has_shops) options.types.entity<Shop>("shop", {.durable = true});
  return options;
}

Numbers sales_of(testing::Cluster& cluster, const std::string& id) {
  auto numbers = cluster.call("a", id, Read{}).value().numbers;
  std::ranges::sort(numbers);
  return numbers;
}

}  // namespace

TEST_CASE("accepted: the publications of a client wait in order until a node is back") {
  Remote remote;
  remote.client->subscribe({"prices.*"});
  remote.cluster.run_for(100ms);
  remote.leave("a");
  for (int number = 0; number < 20; ++number) {
    REQUIRE(remote.publish(number));
    remote.cluster.run_for(10s);
  }
  remote.cluster.add_node("a", {"a"});
  remote.cluster.run_for(20s);
  CHECK(heard_by(*remote.client) == first_numbers(20));
}

TEST_CASE("accepted: a client without a node refuses publications at max_waiting") {
  Remote remote;
  remote.leave("a");
  std::size_t accepted = 0;
  while (remote.publish(0))
    if (++accepted % 10'000 == 0) remote.cluster.run_for(6s);
  CHECK(accepted == ClientConfig().max_waiting);
}

TEST_CASE("accepted: a client of one node refuses publications when that node is gone") {
  Remote remote({}, true);
  remote.cluster.crash("a");
  remote.cluster.run_for(1s);
  CHECK(remote.publish(0).error().code == ErrorCode::node_down);
}

TEST_CASE("accepted: all subscribers get a report of what a client had in flight when it lost its node") {
  Remote remote;
  for (const auto* name : {"b", "c"}) remote.cluster.add_node(name, {"a"});
  remote.cluster.run_for(5s);
  const auto listeners = {&remote.listen("of b", "b"), &remote.listen("of c", "c")};
  REQUIRE(remote.publish(0));
  remote.cluster.run_for(100ms);
  remote.cluster.cut_both("a", "client");
  for (int number = 1; number <= 3; ++number) REQUIRE(remote.publish(number));
  remote.cluster.run_for(30s);
  REQUIRE(remote.publish(4));
  remote.cluster.run_for(1s);
  for (const auto* listener : listeners) {
    CHECK(heard_by(*listener) == Numbers{0, 4});
    CHECK(listener->missed() == std::vector{Missed{{}, remote.client->gateway(), 3, true, false}});
  }
}

TEST_CASE("accepted: a client gets a reliable report if its new node cannot know what it has missed") {
  Remote remote;
  const auto& listener = remote.listen("listener", "a");
  remote.cluster.cut_both("a", "listener");
  REQUIRE(remote.publish(0));
  remote.cluster.run_for(100ms);
  remote.leave("a");
  remote.cluster.heal_all();
  remote.cluster.add_node("a", {"a"});
  remote.cluster.run_for(30s);
  CHECK(listener.heard().empty());
  CHECK(reliable_reports(listener) == std::vector{Missed{.reliable = true}});
}

TEST_CASE("accepted: a client that has kept up since its new node started gets no reliable report") {
  Remote remote;
  const auto& listener = remote.listen("listener", "a");
  remote.cluster.add_node("b", {"a"});
  remote.cluster.run_for(5s);
  REQUIRE(remote.publish(0));
  remote.cluster.run_for(100ms);
  remote.leave("a");
  remote.cluster.run_for(5s);
  REQUIRE(remote.publish(1));
  remote.cluster.run_for(5s);
  CHECK(heard_by(listener) == Numbers{0, 1});
  CHECK(reliable_reports(listener).empty());
}

TEST_CASE("accepted: a publication that a worker cannot read is reported as missed") {
  for (const bool hosted : {false, true}) {
    for (const bool durable : {false, true}) {
      for (const std::string type : {"board", "waiting", "transactional"}) {
        CAPTURE(hosted);
        CAPTURE(durable);
        CAPTURE(type);
        testing::Cluster cluster(
            {.types = WorkerTypes().add<Board>("board").add<WaitingBoard>("waiting").add<TransactionalBoard>(
                 "transactional"),
             .faults = hosted ? "hosts=true" : ""});
        cluster.add_node("a");
        REQUIRE(cluster.start("a", {{.id = "w", .type = type, .durable = durable, .hosted = hosted}}));
        REQUIRE(cluster.publish("a", "prices.tin", Sale{0}));
        REQUIRE(cluster.publish("a", "prices.tin", OtherSale{"one"}));
        REQUIRE(cluster.publish("a", "prices.tin", Sale{1}));
        cluster.run_for(1s);
        const auto seen = cluster.call("a", "w", Read{}).value();
        CHECK(seen.numbers == first_numbers(type == "transactional" && !durable ? 0 : 2));
        CHECK(seen.numbers.size() + seen.missed == 3);
      }
    }
  }
}

TEST_CASE("accepted: all subscribers get a report of a worker's publications that the command queue drops") {
  auto options = market(100, false);
  options.config.command_queue = 100;
  testing::Cluster cluster(options);
  cluster.add_nodes({"a", "b"});
  REQUIRE(cluster.start("a", {{.id = "till", .type = "till"}}));
  const auto listeners = {cluster.subscribe("a", "prices.*").value(),
                          cluster.subscribe("b", "prices.*").value()};
  REQUIRE(cluster.settle());
  REQUIRE(cluster.call("a", "till", Burst{"prices.tin", 500}).value() == 500);
  cluster.run_for(1s);
  for (const auto& listener : listeners) {
    REQUIRE(listener.missed().size() == 1);
    CHECK(listener.messages().size() + listener.missed()[0].count == 500);
  }
}

TEST_CASE("accepted: a durable subscription that lacks a message is counted, and named once") {
  SkipLog log;
  Remote remote({.config = {.subscriptions = {{"each", "sales.{key}", "sale", "shop/{key}"},
                                              {"each", "sales.{key}", "refund", "shop/{key}"}}},
                 .store = true});
  remote.cluster.observe(log);
  for (const auto* message : {"sale", "refund", "trade", "trade"})
    for (const auto* topic : {"sales.tea", "prices.tea"})
      remote.client->publish({topic, message, encode(Sale{})});
  remote.cluster.run_for(1s);
  CHECK(remote.cluster.node("a").meters().publications_skipped == 2);
  CHECK(log.lines == 1);
}

TEST_CASE("accepted: a program is refused while the store is behind, and no copy is lost") {
  testing::Cluster cluster(market(100'000, false));
  cluster.add_node("a");
  REQUIRE(cluster.start("a", {{.id = "till", .type = "till"}}));
  cluster.cut_store();
  std::size_t accepted = 0;
  while (cluster.publish("a", "sales." + std::to_string(accepted), Sale{}))
    if (++accepted % 10'000 == 0) cluster.run_for(1ms);
  CHECK(accepted == 100'000);
  CHECK(cluster.publish("a", "sales.tea", Sale{}).error().code == ErrorCode::overloaded);
  CHECK(cluster.publish("a", "prices.tea", Sale{}));
  CHECK(cluster.call("a", "till", Burst{"sales.tea", 1'000}).value() == 1'000);
  cluster.heal();
  for (int waited = 0; !cluster.publish("a", "sales.tea", Sale{}); ++waited) {
    REQUIRE(waited < 10'000);
    cluster.run_for(1ms);
  }
  ++accepted;
  CHECK(cluster.leave("a"));  // it waits for the backlog
  CHECK(cluster.waiting_messages().size() == accepted + 1'000);
}

TEST_CASE("accepted: a worker gets an exception when too many copies wait") {
  auto options = market(100'000, false);
  for (int receiver = 1; receiver < 100; ++receiver)
    options.config.subscriptions.push_back(
        {"to" + std::to_string(receiver), "sales.>", "sale", "shop/" + std::to_string(receiver)});
  testing::Cluster cluster(options);
  cluster.add_node("a");
  REQUIRE(cluster.start("a", {{.id = "till", .type = "till"}}));
  cluster.cut_store();
  CHECK(cluster.call("a", "till", Burst{"sales.tea", 6'000}).value() == 5'000);
}

TEST_CASE("accepted: copies wait for room in a full inbox, and hold up no other receiver") {
  auto options = market(10, true);
  testing::Cluster cluster(options);
  cluster.add_node("a");
  REQUIRE(cluster.settle());
  for (int number = 0; number < 200; ++number) REQUIRE(cluster.publish("a", "sales.tea", Sale{number}));
  REQUIRE(cluster.run_until([&] { return !cluster.waiting_messages().empty(); }, 1s));
  cluster.run_for(10ms);
  CHECK(cluster.publish("a", "sales.tea", Sale{}).error().code == ErrorCode::overloaded);
  CHECK(cluster.publish("a", "sales.jam", Sale{0}));
  cluster.run_for(1min);
  CHECK(cluster.publish("a", "sales.tea", Sale{200}));
  cluster.run_for(1s);
  CHECK(sales_of(cluster, "shop/tea") == first_numbers(201));
  CHECK(sales_of(cluster, "shop/jam") == first_numbers(1));
}

TEST_CASE("accepted: a node slows down a client that sends lists, and refuses one that sends maps") {
  Remote remote({.config = {.inbox_limit = 1, .subscriptions = sections()}, .store = true});
  auto& listener = remote.listen("listener", "a");
  listener.subscribe({"sales.*"});
  remote.cluster.run_for(100ms);
  for (int number = 0; number < 10'000; ++number) {
    REQUIRE(remote.publish(number, "sales.tea"));
    if (number < 2) remote.cluster.run_for(1s);
  }
  remote.cluster.run_for(10s);
  CHECK(listener.heard().size() == 2 + 8'192);

  Bytes answer;
  listener.ask({.kind = protocol::ClientRequest::Kind::admin,
                .content = {"publish", encode_named(PublishArgs{"sales.tea", "sale", encode(Sale{})})},
                .deadline = remote.cluster.now() + 5s,
                .answer = std::make_shared<CallTo>([&](Result<Bytes> reply) { answer = reply.value(); })});
  remote.cluster.run_for(1s);
  CHECK(answer.starts_with(static_cast<char>(ErrorCode::overloaded)));
  CHECK(remote.cluster.node("a").stats().topics_missed == 0);
}

}  // namespace accepted_publications_test
