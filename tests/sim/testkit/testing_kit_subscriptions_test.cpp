// Durable subscriptions and publish_confirmed. The generated programs add the combinations with faults.
#include <doctest/doctest.h>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"

namespace testing_kit_subscriptions_test {

using namespace processhub;
using namespace std::chrono_literals;
using Numbers = std::vector<int>;

// clang-format off
struct Sale { int number = 0; int other = 0; PROCESSHUB_FIELDS(number, other) };
struct NewerSale { static constexpr std::string_view ph_name = "sale"; int other = 0; int number = 0; PROCESSHUB_FIELDS(other, number) };
struct Read { using ph_answer = Numbers; PROCESSHUB_FIELDS() };
struct Sell { using ph_answer = void; std::string topic{}; int number = 0; bool fails = false; PROCESSHUB_FIELDS(topic, number, fails) };
// clang-format on

struct Shop : Worker {
  static void handlers(Handlers<Shop>& h) {
    h.on<&Shop::sale>().on<&Shop::read>().on<&Shop::sell>(transactional);
  }
  Numbers& state() { return numbers; }
  void sale(const Sale& m) { numbers.push_back(m.number); }
  Numbers read(const Read& /*unused*/) const { return numbers; }
  Result<void> sell(const Sell& m) {
    ctx().publish(m.topic, NewerSale{.number = m.number});
    return m.fails ? Error::of("undone", "the sale is undone") : Result<void>();
  }
  Numbers numbers;
};

const std::vector<DurableSubscription> kSections{{"each", "sales.{key}", "sale", "shop/{key}"},
                                                 {"all", "sales.>", "sale", "shop/all"}};

struct Market {
  explicit Market(bool hosted = false, std::uint32_t inbox_limit = 100)
      : cluster({.types = WorkerTypes().entity<Shop>("shop", {.durable = true, .hosted = hosted}),
                 .config = {.inbox_limit = inbox_limit, .subscriptions = kSections},
                 .faults = hosted ? "hosts=true" : ""}) {
    cluster.add_nodes({"a", "b"});
    REQUIRE(cluster.settle());
  }
  Numbers sales_of(const std::string& key) {
    cluster.run_for(100ms);
    REQUIRE(cluster.run_until([&] { return cluster.waiting_messages().empty(); }, 30s));
    return cluster.call("b", "shop/" + key, Read{}).value();
  }
  testing::Cluster cluster;
};

TEST_CASE(
    "durable subscriptions: copies are saved with the publisher, in order and with the names of their "
    "fields") {
  for (const bool hosted : {false, true}) {
    CAPTURE(hosted);
    Market market(hosted);
    const auto listener = market.cluster.subscribe("b", "sales.>").value();
    for (int number = 1; number <= 4; ++number)
      market.cluster.begin_call("a", "shop/till", Sell{"sales.tea", number, number == 2});
    CHECK(market.sales_of("tea") == Numbers{1, 3, 4});
    CHECK(market.sales_of("all") == Numbers{1, 3, 4});
    REQUIRE(listener.messages().size() == 3);
    CHECK(listener.messages()[0].body == encode(NewerSale{.number = 1}));
  }
}

TEST_CASE("durable subscriptions: an id that is too long fails the whole publication") {
  Market market;
  auto& cluster = market.cluster;
  const auto listener = cluster.subscribe("a", ">").value();
  const auto topic = "sales." + std::string(100, '|');
  CHECK(cluster.publish("a", topic, Sale{1}).error().code == ErrorCode::invalid);
  CHECK(cluster.publish_confirmed("a", topic, Sale{2}).error().code == ErrorCode::invalid);
  CHECK_FALSE(cluster.call("a", "shop/till", Sell{topic, 3}));
  CHECK(market.sales_of("all").empty());
  CHECK(listener.messages().empty());
}

TEST_CASE("durable subscriptions: a confirmation waits for the store, and its key counts once") {
  Market market;
  auto& cluster = market.cluster;
  cluster.add_client("client");
  const auto listener = cluster.subscribe("b", "sales.>").value();
  cluster.cut_store("");
  const auto waiting = cluster.begin_publish_confirmed("client", "sales.tea", NewerSale{.number = 1},
                                                       {.idempotency_key = "k"});
  cluster.run_for(500ms);
  CHECK((!waiting.ready() && listener.messages().empty()));
  CHECK(cluster.publish_confirmed("a", "other", Sale{}, {.idempotency_key = "k"}));
  cluster.heal();
  REQUIRE(cluster.run_until([&] { return waiting.ready(); }, 5s));
  CHECK(waiting.result());
  CHECK(cluster.publish_confirmed("b", "sales.tea", NewerSale{.number = 1}, {.idempotency_key = "k"}));
  CHECK(cluster.publish_confirmed("b", "sales.tea", Sale{2}, {.idempotency_key = "k"}).error().reason ==
        "key_reused");
  CHECK(cluster.publish_confirmed("b", "sales.jam", Sale{2}, {.idempotency_key = "k"}).error().reason ==
        "key_reused");  // though it is new to shop/jam
  REQUIRE(cluster.publish("a", "sales.tea", NewerSale{.number = 3}));
  CHECK(market.sales_of("tea") == Numbers{1, 3});
  CHECK(market.sales_of("all") == Numbers{1, 3});
}

TEST_CASE("durable subscriptions: a confirmation whose copies are stored in part is unknown") {
  testing::Cluster cluster({.config = {.inbox_limit = 1, .subscriptions = kSections}});
  cluster.add_node("a");
  REQUIRE(cluster.publish_confirmed("a", "sales.tea", Sale{1}));
  CHECK(cluster.publish_confirmed("a", "sales.tea", Sale{2}).error().code == ErrorCode::overloaded);
  CHECK(cluster.publish_confirmed("a", "sales.jam", Sale{3}).error().code == ErrorCode::unknown);
  CHECK(cluster.waiting_messages().size() == 3);
}

TEST_CASE("durable subscriptions: a node without the section applies it all the same") {
  Market market;
  auto& cluster = market.cluster;
  REQUIRE(cluster.settle());
  cluster.add_node("c", [](HubConfig& config) { config.subscriptions.clear(); });
  CHECK(cluster.publish("c", "sales.tea", Sale{1}));  // it is joining
  CHECK(cluster.publish_confirmed("c", "sales.tea", Sale{2}));
  cluster.cut("a", "c");
  cluster.cut("b", "c");
  cluster.run_for(1min);
  CHECK(cluster.publish_confirmed("c", "sales.tea", Sale{3}));
  cluster.heal();
  REQUIRE(cluster.settle());
  CHECK(market.sales_of("tea") == Numbers{1, 2, 3});
}

TEST_CASE("durable subscriptions: a node does not start with a receiver that could never take the message") {
  const auto start = [](bool durable, const char* message) {
    testing::Cluster cluster({.types = WorkerTypes().entity<Shop>("shop", {.durable = durable}),
                              .config = {.subscriptions = {{"s", "sales.{key}", message, "shop/{key}"}}}});
    cluster.add_node("a");
  };
  CHECK_THROWS_WITH(start(false, "sale"), "subscription 's': to: 'shop/{key}' is not durable");
  CHECK_THROWS_WITH(
      start(true, "Sale"),
      "subscription 's': message: the type 'shop' has no handler for 'Sale'; it has: read, sale, sell");
}

}  // namespace testing_kit_subscriptions_test
