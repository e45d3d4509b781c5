// A node has at most one poll of the store's change feed in flight.
#include <doctest/doctest.h>

#include <chrono>
#include <utility>
#include <vector>

#include "core/protocol/hub/hub_core.hpp"
#include "strategies/builtin.hpp"

namespace processhub::protocol::store_polls_test {
namespace {

/// A core without a network, whose store answers only when the test says so.
struct Node {
  Node() { core.start(now, fx); }

  void run_for(Duration duration) {
    for (const auto end = now + duration; now < end; now += std::chrono::milliseconds(10)) {
      core.run(now, fx, 100);
      core.flush(now, fx);
    }
    for (const auto& e : fx) {
      if (const auto* start = get_if<effect::StartWorker>(&e)) serial = start->serial;
      const auto* ask = get_if<effect::AskStore>(&e);
      if (ask != nullptr && std::holds_alternative<store::Look>(ask->request)) polls.push_back(ask->request);
    }
    fx.clear();
  }
  void answer_polls() {
    for (auto& poll : std::exchange(polls, {})) core.step(now, event::StoreAnswered{std::move(poll), {}}, fx);
  }

  Time now{std::chrono::seconds(1)};
  Effects fx{};
  std::vector<store::Request> polls{};
  std::uint64_t serial = 0;
  HubCore core{
      {.self = NodeId::of("alone", 1), .store = "store"}, {}, *builtin_strategies().build(HubConfig{})};
};

TEST_CASE("store polls: a refused claim starts no second poll while one is in flight") {
  constexpr Duration kLongerThanInterval = std::chrono::milliseconds(1'200);
  Node node;
  node.run_for(kLongerThanInterval);
  node.answer_polls();
  const ChildSpec spec{.id = "rival", .type = "any", .durable = true};
  node.core.step(node.now, event::submitted(1, request::Start{{spec}, {}}), node.fx);
  node.run_for(kLongerThanInterval);
  REQUIRE(node.serial != 0);
  REQUIRE(node.polls.size() == 1);

  node.core.step(node.now,
                 event::WorkerDown{
                     .serial = node.serial, .exit = WorkerExit::displaced, .outcome = store::Outcome::taken},
                 node.fx);
  node.run_for(kLongerThanInterval);
  CHECK(node.polls.size() == 1);

  node.answer_polls();
  node.run_for(kLongerThanInterval);
  CHECK(node.polls.size() == 1);
}

}  // namespace
}  // namespace processhub::protocol::store_polls_test
