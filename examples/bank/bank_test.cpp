// Tests of the bank: no cent is lost or doubled, whenever a node dies.
#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include <doctest/doctest.h>
#include <processhub/testing.hpp>

#include <chrono>
#include <cstdint>

#include "bank.hpp"

using namespace std::chrono_literals;

namespace {

/// Three nodes, a client, and 1,000 cents for Ada.
struct Bank {
  explicit Bank(std::uint64_t seed = 1) : cluster({.seed = seed, .types = add_bank(types)}) {
    cluster.add_nodes({"a", "b", "c"});
    REQUIRE(cluster.settle());
    cluster.add_client("teller");
    REQUIRE(cluster.call("teller", "account/ada", Deposit{1'000}));
  }
  std::int64_t cents_of(const std::string& name) {
    REQUIRE(cluster.run_until([this] { return cluster.waiting_messages().empty(); }, 30s));
    return cluster.call("teller", "account/" + name, Get{}).value().cents;
  }
  ph::WorkerTypes types;
  ph::testing::Cluster cluster;
};

}  // namespace

TEST_CASE("an account cannot be overdrawn") {
  Bank bank;
  CHECK(bank.cluster.call("teller", "account/ada", Pay{"bob", 1'001}).error().reason == "overdrawn");
  CHECK(bank.cents_of("bob") == 0);
}

TEST_CASE("a transfer happens exactly once, whenever the payer's node dies") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    Bank bank(seed);
    const auto home = bank.cluster.runs_on("account/ada").at(0);
    const auto paid = bank.cluster.begin_call("teller", "account/ada", Pay{"bob", 300});
    bank.cluster.run_for(seed * 100us);
    bank.cluster.crash(home);
    REQUIRE(bank.cluster.run_until([&] { return paid.ready(); }, 10s));
    CHECK(paid.result().value().cents == 700);
    CHECK(bank.cents_of("ada") == 700);
    CHECK(bank.cents_of("bob") == 300);
  }
}
