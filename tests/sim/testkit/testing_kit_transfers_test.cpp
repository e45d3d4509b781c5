// Durable children that credit each other by casts, calls and publications: each credit counts once.
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_transfers_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

// clang-format off
struct Credit  { std::int64_t cents = 0;  PROCESSHUB_FIELDS(cents) };
struct Look    {                          PROCESSHUB_FIELDS() };
struct Throw   {                          PROCESSHUB_FIELDS() };
struct Cast    {                          PROCESSHUB_FIELDS() };
struct Call    {                          PROCESSHUB_FIELDS() };
struct Publish { bool reliable = false;   PROCESSHUB_FIELDS(reliable) };
// clang-format on

/// Whoever is asked credits "payee" with a cent.
struct Account : ph::Worker {
  static void handlers(ph::Handlers<Account>& h) {
    h.on<&Account::credit>().on<&Account::look>().on<&Account::fail>();
    h.on<&Account::cast>().on<&Account::call>().on<&Account::publish>();
  }
  void on_start(ph::StartReason /*why*/) override {
    if (ctx().id() == "payee") ctx().subscribe("credits");
  }
  std::int64_t& state() { return cents; }
  std::int64_t credit(const Credit& m) { return cents += m.cents; }
  std::int64_t look(const Look& /*m*/) const { return cents; }
  void fail(const Throw& /*m*/) { throw std::runtime_error("told to"); }
  void cast(const Cast& /*m*/) { ctx().cast("payee", Credit{1}); }
  void publish(const Publish& m) { ctx().publish("credits", Credit{1}, {.reliable = m.reliable}); }
  ph::Task<ph::Result<std::int64_t>> call(const Call& /*m*/) {
    auto total = co_await ctx().call<std::int64_t>("payee", Credit{1}, 1s);
    co_await ctx().sleep(100ms);
    co_return total;
  }
  std::int64_t cents = 0;
};

struct Bank {
  Bank(std::uint64_t seed, const std::vector<std::string>& nodes, const ph::HubConfig& config = {})
      : cluster({.seed = seed, .types = ph::WorkerTypes{}.add<Account>("account"), .config = config}) {
    for (const auto& name : nodes) cluster.add_node(name);
    REQUIRE(cluster.settle());
    open_accounts();
    REQUIRE(cluster.settle());
  }
  void open_accounts() {
    for (const auto* id : {"payer", "payee", "other"})
      REQUIRE(cluster.ensure("a", {{.id = id, .type = "account", .durable = true}}));
  }
  std::int64_t credited() {
    cluster.run_for(20s);
    return cluster.call<std::int64_t>("a", "payee", Look{}).value();
  }
  ph::testing::Cluster cluster;
};

constexpr std::uint64_t kSeeds = 20;

}  // namespace

TEST_CASE("transfers: a cast leaves, though a later message throws while its save is under way") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Bank bank(seed, {"a"});
    if (seed % 2 == 0) bank.cluster.cut_store();
    const auto sent = bank.cluster.begin_call<void>("a", "payer", Cast{}, 60s);
    bank.cluster.run_for(200us);
    bank.cluster.begin_call<void>("a", "payer", Throw{});
    bank.cluster.run_for(30s);
    bank.cluster.heal();
    CHECK(bank.credited() == 1);
    CHECK(sent.result().ok());
  }
}

TEST_CASE("transfers: a call that was begun is not handled again by the next child of its id") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Bank bank(seed, {"a"});
    const auto begun = bank.cluster.begin_call<std::int64_t>("a", "payer", Call{});
    bank.cluster.run_for(40ms);
    REQUIRE(bank.cluster.erase("a", {"payer"}));
    bank.open_accounts();
    CHECK(bank.credited() == 1);
    CHECK(begun.result().error().code == ph::ErrorCode::unknown);
  }
}

TEST_CASE("transfers: a reliable publication counts once, though its subscriber crosses a cut") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Bank bank(seed, {"a", "b", "c"});
    for (const auto* id : {"payer", "payee"}) REQUIRE(bank.cluster.migrate("a", id, "a"));
    bank.cluster.split({"c"}, {"a", "b"});
    REQUIRE(bank.cluster.call<void>("a", "payer", Publish{true}));
    bank.cluster.run_for(3s);
    bank.cluster.heal();
    CHECK(bank.credited() == 1);
  }
}

TEST_CASE("transfers: a lossy publication counts once, though the subscriber's next node gets it late") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Bank bank(seed, {"a", "b", "c"});
    const auto home = bank.cluster.owner_of("payee");
    bank.cluster.pause(home);
    bank.cluster.run_for(3s);
    REQUIRE(bank.cluster.call<void>(home == "a" ? "b" : "a", "payer", Publish{}));
    bank.cluster.run_for(1s);
    bank.cluster.resume(home);
    CHECK(bank.credited() == 1);
  }
}

TEST_CASE("transfers: the answers to a worker and to a client of one node do not change places") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Bank bank(seed, {"a"});
    bank.cluster.add_client("client");
    bank.cluster.run_for(1s);
    const auto of_worker = bank.cluster.begin_call<std::int64_t>("a", "payer", Call{});
    const auto of_client = bank.cluster.begin_call<std::int64_t>("client", "other", Credit{7});
    REQUIRE(bank.cluster.run_until([&] { return of_worker.ready() && of_client.ready(); }, 10s));
    CHECK(of_worker.result().value() == 1);
    CHECK(of_client.result().value() == 7);
  }
}

TEST_CASE("transfers: children go home to a node that had lost its peers and its store") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    ph::HubConfig config;
    if (seed % 2 == 0) config.redundancy = {"replication", {{"factor", "2"}, {"model", "active_passive"}}};
    Bank bank(seed, {"a", "b", "c"}, config);
    auto& cluster = bank.cluster;
    const auto home = cluster.owner_of("payee");
    cluster.cut_store(home);
    cluster.run_for(14s);
    cluster.pause(home);
    cluster.cut_store(home == "a" ? "b" : "a");
    cluster.run_for(7s);
    cluster.heal();
    cluster.resume(home);
    cluster.run_for(30s);
    const auto settled = cluster.settle();
    CHECK_MESSAGE(settled, settled.str());
  }
}

}  // namespace testing_kit_transfers_test
