// Threads of a program that call another node, one call at a time.
#include <doctest/doctest.h>
#include <unistd.h>

#include <optional>
#include <thread>
#include <vector>

#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::remote_calls_test {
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

  Hub server = node("server", 1, {});
  std::optional<Hub> caller = node("caller", 0, {server.endpoint()});
};

TEST_CASE("remote calls: calls of several threads keep their order with casts") {
  TwoNodes nodes;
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
    const std::jthread third([&] {
      CHECK(::nice(1) != -1);  // so it takes no lock of the command queue
      send("z", 600);
    });
    send("x", 1'500);
  }
  CHECK(failures == 0);
  for (const auto* id : {"x", "y", "z"})
    CHECK(nodes.caller->call<Total>(id, Get{}, 10s).get().value().total == 0);
}

TEST_CASE("remote calls: an unanswered call times out, and the next one is answered") {
  TwoNodes nodes;
  CHECK(nodes.caller->call<Total>("x", Never{}, 50ms).get().error().code == ErrorCode::timeout);
  CHECK(nodes.caller->call<Total>("x", Get{}, 10s).get());
}

TEST_CASE("remote calls: a waiting thread and its future outlive the hub") {
  TwoNodes nodes;
  const auto call = nodes.caller->call<Total>("x", Never{}, 20s);
  REQUIRE(nodes.caller->call<Total>("x", Get{}, 10s).get());  // so the first call has left
  const std::jthread destroyer([&] { nodes.caller.reset(); });
  const auto answer = call.get();
  REQUIRE_FALSE(answer);
  CHECK(answer.error().code == ErrorCode::unknown);
}

}  // namespace
}  // namespace processhub::hub_test::remote_calls_test
