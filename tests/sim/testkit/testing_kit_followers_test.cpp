// Passive instances of durable children: they read what was saved, and do nothing else.
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_followers_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

struct Book {
  std::int64_t cents = 0;
  std::string note{};
  PROCESSHUB_FIELDS(cents, note)
};
struct Look {
  PROCESSHUB_FIELDS()
};
struct Identify {
  PROCESSHUB_FIELDS()
};
struct Tell {
  PROCESSHUB_FIELDS()
};

struct Account : ph::Worker {
  static void handlers(ph::Handlers<Account>& h) {
    h.on<&Account::book>().on<&Account::look>().on<&Account::tell>().on<&Account::identify>();
  }
  void on_start(ph::StartReason why) override {
    began = why;
    ctx().subscribe("interest");
  }
  Book& state() { return total; }
  Book book(const Book& m) { return total = {total.cents + m.cents, m.note}; }
  Book look(const Look&) const { return total; }
  void tell(const Tell&) { ctx().publish("interest", Book{1}, {.reliable = true}); }
  std::string identify(const Identify& /*message*/) { return ctx().call_id(); }
  Book total;
  ph::StartReason began = ph::StartReason::first;
};

/// Does not look at its role.
struct Payer : ph::Worker {
  static void handlers(ph::Handlers<Payer>& h) { h.on<&Payer::look>().on<&Payer::book>(); }
  void on_start(ph::StartReason /*why*/) override {
    ctx().cast("ada", Book{1});
    ctx().after(1s, [this] { book({10}); });
    ctx().remind("pay", ctx().now() + 1s, Book{100});
  }
  Book& state() { return paid; }
  void book(const Book& m) {
    paid.cents += m.cents;
    ctx().cast("ada", m);
  }
  Book look(const Look&) const { return paid; }
  Book paid;
};

void replicate(ph::HubConfig& config) {
  config.redundancy = {"replication", {{"factor", "3"}, {"model", "active_passive"}}};
}

struct World {
  explicit World(bool replicated = true) : cluster(options(replicated)) {
    cluster.add_nodes({"a", "b", "c"});
    REQUIRE(cluster.settle());
    REQUIRE(cluster.ensure("a", {{.id = "ada", .type = "account", .durable = true}}));
    REQUIRE(cluster.settle());
    owners = cluster.owners_of("ada");
  }
  static ph::testing::ClusterOptions options(bool replicated) {
    ph::testing::ClusterOptions out{.types = ph::WorkerTypes{}.add<Account>("account").add<Payer>("payer")};
    if (replicated) replicate(out.config);
    return out;
  }
  /// What each instance says, when the cluster is at rest.
  std::vector<std::int64_t> cents(const std::string& id = "ada") {
    REQUIRE(cluster.settle());
    std::vector<std::int64_t> out;
    for (const auto& node : cluster.runs_on(id))
      out.push_back(cluster.call<Book>(node, id, Look{}, {.to = ph::To::any}).value().cents);
    return out;
  }
  ph::testing::Cluster cluster;
  std::vector<std::string> owners{};  ///< of ada, the active one first
};

std::vector<std::int64_t> thrice(std::int64_t cents) { return {cents, cents, cents}; }

}  // namespace

TEST_CASE("followers: they have each record, small or large, and none that is not saved") {
  World world;
  REQUIRE(world.cluster.call<Book>("a", "ada", Book{1}));
  CHECK(world.cents() == thrice(1));
  REQUIRE(world.cluster.call<Book>("a", "ada", Book{1, std::string(100'000, 'x')}));
  CHECK(world.cents() == thrice(2));
  world.cluster.cut_store();
  CHECK(!world.cluster.call<Book>("a", "ada", Book{1}, 1s));
  CHECK(world.cluster.call<Book>(world.owners[1], "ada", Look{}, {.to = ph::To::any}).value().cents == 2);
  world.cluster.heal();
  CHECK(world.cents() == thrice(3));
}

TEST_CASE("followers: a call that would change one is refused, and casts change the child once") {
  World world;
  const auto& passive = world.owners[1];
  const auto refused = world.cluster.call<Book>(passive, "ada", Book{100}, {.to = ph::To::any});
  REQUIRE(!refused);
  CHECK(refused.error().code == ph::ErrorCode::refused);
  for (const auto& to : {ph::To::any, ph::To::all, ph::To::node(passive)})
    REQUIRE(world.cluster.cast(passive, "ada", Book{1}, to));
  CHECK(world.cents() == thrice(3));
}

TEST_CASE("followers: they send nothing, and have no timers and reminders") {
  World world;
  REQUIRE(world.cluster.ensure("a", {{.id = "bob", .type = "payer", .durable = true}}));
  for (int round = 0; round < 2; ++round) {  // a read makes the object anew
    world.cluster.run_for(5s);
    CHECK(world.cents("bob") == thrice(110));
    CHECK(world.cents() == thrice(111));
  }
}

TEST_CASE("followers: the next one goes on when the active one dies, and steps back when that returns") {
  World world;
  auto& cluster = world.cluster;
  REQUIRE(cluster.call<Book>("a", "ada", Book{1}));
  cluster.crash(world.owners[0]);
  CHECK(cluster.call<Book>(world.owners[2], "ada", Book{1}).value().cents == 2);
  CHECK(cluster.worker_on<Account>(world.owners[1], "ada")->began == ph::StartReason::takeover);
  cluster.restart(world.owners[0]);
  CHECK(world.cents() == thrice(2));
  CHECK(cluster.worker_on<Account>(world.owners[0], "ada")->began == ph::StartReason::move);
}

TEST_CASE("followers: reliable publications come once while the role moves") {
  World world;
  auto& cluster = world.cluster;
  REQUIRE(cluster.ensure("a", {{.id = "bank", .type = "account"}}));
  std::int64_t told = 0;
  for (const auto& to : {world.owners[1], world.owners[2], world.owners[0]}) {
    for (int i = 0; i < 200; ++i, ++told) REQUIRE(cluster.cast("a", "bank", Tell{}));
    REQUIRE(cluster.migrate("a", "ada", to));
    CHECK(world.cents() == thrice(told));
  }
}

TEST_CASE("followers: a child that ran before its cluster had replicas gets some") {
  World world(false);
  auto& cluster = world.cluster;
  for (const auto* name : {"x", "y", "z"})
    cluster.add_node(name, [](ph::HubConfig& config) { replicate(config), config.adopt_options = true; });
  REQUIRE(cluster.settle());
  REQUIRE(cluster.migrate("x", "ada", "x"));
  for (const auto* name : {"a", "b", "c"}) REQUIRE(cluster.leave(name));
  REQUIRE(cluster.run_until([&] { return cluster.runs_on("ada").size() == 3; }, 30s));
  cluster.run_for(5s);
  REQUIRE(cluster.call<Book>("x", "ada", Book{1}));
  cluster.run_for(1s);
  for (const auto* name : {"x", "y", "z"})
    CHECK(cluster.call<Book>(name, "ada", Look{}, {.to = ph::To::any}).value().cents == 1);
}

TEST_CASE("a call to a chosen node keeps the id that deduplicates it, however long the node's name is") {
  for (const std::size_t size : {175, 176, 200, 201, 255}) {
    CAPTURE(size);
    const std::string home(size, 'n');
    const auto twin = home.substr(1) + 'm';
    ph::testing::Cluster cluster(World::options(false));
    cluster.add_nodes({"a", home, twin});
    REQUIRE(cluster.settle());
    REQUIRE(cluster.ensure("a", {{.id = "ada", .type = "account", .durable = true}}).value());
    REQUIRE(cluster.migrate("a", "ada", home));
    cluster.add_client("client");
    CHECK(cluster.call<Book>("client", "ada", Look{}, {.to = ph::To::node(twin)}).error().code ==
          ph::ErrorCode::no_such_child);
    const ph::CallOptions options{.retry = true, .to = ph::To::node(home)};
    for (const auto* caller : {"a", "client"})
      CHECK_FALSE(cluster.call<std::string>(caller, "ada", Identify{}, options).value().empty());
  }
}

}  // namespace testing_kit_followers_test
