// A thread that waits for a remote call reads the answer from the socket itself.
#include <doctest/doctest.h>

#include <optional>
#include <thread>
#include <vector>

#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::connection_lender_test {
/// A Total that records which thread has decoded it.
struct ReadTotal {
  std::int64_t total = 0;
  std::thread::id reader{};
};
}  // namespace processhub::hub_test::connection_lender_test

template <>
struct processhub::Codec<processhub::hub_test::connection_lender_test::ReadTotal> {
  using ReadTotal = hub_test::connection_lender_test::ReadTotal;
  static hub_test::Total encode(const ReadTotal& read) { return {read.total}; }
  static ReadTotal decode(const hub_test::Total& sent) { return {sent.total, std::this_thread::get_id()}; }
};

namespace processhub::hub_test::connection_lender_test {
namespace {

/// The children run on `server`.
struct TwoNodes {
  TwoNodes() {
    REQUIRE(eventually([&] { return caller->nodes().size() == 2 && !caller->is_locked(); }));
    for (const auto* id : {"x", "y", "z"}) start_counter(*caller, id);
  }
  static Hub node(std::string name, double weight, std::vector<std::string> seeds) {
    auto c = config();
    c.name = std::move(name);
    c.listen = "tcp://127.0.0.1:0";
    c.weight = weight;
    c.seeds = std::move(seeds);
    return start(std::move(c));
  }
  /// Calls until this thread has read an answer itself. The link is then very likely still lent.
  void borrow() {
    REQUIRE(eventually([&] {
      return caller->call<ReadTotal>("x", Get{}, 10s).get().value().reader == std::this_thread::get_id();
    }));
  }

  Hub server = node("server", 1, {});
  std::optional<Hub> caller = node("caller", 0, {server.endpoint()});
};

TEST_CASE("lent connection: calls of several threads keep their order with casts") {
  TwoNodes nodes;
  nodes.borrow();
  std::atomic<int> failures{0};
  const auto send = [&](const char* id, std::int64_t count) {
    for (std::int64_t i = 0; i < count; ++i) {
      const bool sent = i % 7 == 0 ? nodes.caller->cast(id, Order{i}).ok()
                                   : nodes.caller->call<void>(id, Order{i}, 10s).get().ok();
      failures += sent ? 0 : 1;
    }
  };
  {
    const std::jthread second(send, "y", 300);
    const std::jthread third(send, "z", 600);
    send("x", 1'500);
  }
  CHECK(failures == 0);
  for (const auto* id : {"x", "y", "z"})
    CHECK(nodes.caller->call<Total>(id, Get{}, 10s).get().value().total == 0);
}

TEST_CASE("lent connection: the loop completes a call that no thread waits for in get()") {
  TwoNodes nodes;
  for (std::int64_t i = 1; i <= 20; ++i) {
    nodes.borrow();
    const auto answer = nodes.caller->call<Total>("x", Add{1}, 10s).wait_for(kPatience);
    REQUIRE(answer);
    CHECK(answer->value().total == i);
  }
}

TEST_CASE("lent connection: callbacks do not run on the thread that reads the answer") {
  TwoNodes nodes;
  for (int i = 0; i < 20; ++i) {
    nodes.borrow();
    const auto call = nodes.caller->call<Total>("x", Get{}, 10s);
    const Promise<std::thread::id> ran_on;
    call.then([ran_on](const Result<Total>&) { ran_on.complete(std::this_thread::get_id()); });
    const bool ran_at_once = ran_on.future().ready();
    CHECK(call.get());
    CHECK((ran_at_once || ran_on.future().get().value() != std::this_thread::get_id()));
  }
}

TEST_CASE("lent connection: an unanswered call times out, and the next one is answered") {
  TwoNodes nodes;
  nodes.borrow();
  CHECK(nodes.caller->call<Total>("x", Never{}, 50ms).get().error().code == ErrorCode::timeout);
  nodes.borrow();
}

TEST_CASE("lent connection: a waiting thread and its future outlive the hub") {
  TwoNodes nodes;
  nodes.borrow();
  const auto call = nodes.caller->call<Total>("x", Never{}, 20s);
  const std::jthread destroyer([&] { nodes.caller.reset(); });
  const auto answer = call.get();
  REQUIRE_FALSE(answer);
  CHECK(answer.error().code == ErrorCode::unknown);
}

}  // namespace
}  // namespace processhub::hub_test::connection_lender_test
