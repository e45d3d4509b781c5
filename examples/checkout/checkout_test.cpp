// The checkout in the test kit: 48 hours pass in virtual time, and each step is followed by a replay.
#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include <doctest/doctest.h>
#include <unistd.h>

#include <processhub/testing.hpp>

#include "checkout.hpp"

using namespace std::chrono_literals;

namespace {

struct Shop {
  Shop() {
    cluster.add_node("a");
    REQUIRE(cluster.call("a", "stock/tea", Restock{1}));
  }
  Shop(const Shop&) = delete;
  Shop& operator=(const Shop&) = delete;
  ~Shop() { std::filesystem::remove_all(folder); }

  ph::WorkerTypes types() {
    ph::WorkerTypes all;
    add_checkout(all, payments, 48h);
    return all;
  }
  std::int64_t left() { return cluster.call("a", "stock/tea", Restock{0}).value(); }

  const std::filesystem::path folder =
      std::filesystem::temp_directory_path() / ("payments-" + std::to_string(::getpid()));
  Payments payments{folder};
  ph::testing::Cluster cluster{
      {.types = types(),
       .config = {.subscriptions = {{.topic = "sales.{key}", .message = "sale", .to = "sales/{key}"}}},
       .trace_lines = 0,
       .rebuild_workers = true}};
  const Order order{"tea", 450};
};

}  // namespace

TEST_CASE_FIXTURE(Shop,
                  "an approved order is paid and counted once, though the provider fails and the node dies") {
  REQUIRE(cluster.send("a", "checkout/1", order));
  cluster.run_for(1h);
  cluster.crash("a");
  cluster.restart("a");
  REQUIRE(cluster.send("a", "checkout/1", Approve{}));
  CHECK(cluster.call("a", "checkout/1", order, 1min));
  CHECK(std::distance(std::filesystem::directory_iterator(folder), {}) == 1);
  REQUIRE(cluster.run_until([&] { return cluster.waiting_messages().empty(); }, 1min));
  CHECK(cluster.call("a", "sales/tea", GetTotal{}).value().count == 1);
  CHECK(cluster.call("a", "checkout/2", order, 1min).error().reason == "sold_out");
}

TEST_CASE_FIXTURE(Shop, "an order without approval releases its item after 48 hours") {
  REQUIRE(cluster.send("a", "checkout/1", order));
  cluster.run_for(47h);
  CHECK(left() == 0);
  CHECK(cluster.find("a", "checkout", {.equal = {{"step", "approval"}}}).value().rows.size() == 1);
  cluster.run_for(2h);
  CHECK(cluster.call("a", "checkout/1", order).error().reason == "not_approved");
  CHECK(left() == 1);
}
