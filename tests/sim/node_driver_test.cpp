// What core/node promises, in virtual time: the direct path, limits, gathered answers and the end.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "transport/sim/engine/sim_cluster.hpp"

namespace node_driver_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

namespace {

constexpr int kChildren = 50;

/// The children x0 to x49 run on b.
struct World final : ClusterObserver {
  World() : cluster({.config = {.command_queue = 100}}) {
    cluster.add_node("a", {"b"}, {}, [](HubConfig& config) { config.weight = 0; });
    cluster.add_node("b", {"a"});
    cluster.run_for(3s);
    std::vector<ChildSpec> specs(kChildren, {.type = "counter"});
    for (int i = 0; i < kChildren; ++i) specs[i].id = "x" + std::to_string(i);
    cluster.start("a", specs);
    cluster.run_for(1'050ms);
    cluster.observe(*this);
  }
  void on_event(const SimNode& /*node*/, const protocol::Event& event) override {
    answer_batches += holds_alternative<protocol::event::SendAnswers>(event) ? 1 : 0;
  }
  const sim::Operation& call(const std::string& from, int child) {
    return *calls.emplace_back(&cluster.call(from, "x" + std::to_string(child), "add", "1", 1s));
  }
  auto answered() const { return std::ranges::count_if(calls, &sim::Operation::ok); }

  SimCluster cluster;
  std::vector<const sim::Operation*> calls{};
  int answer_batches = 0;
};

struct Text {
  std::uint32_t size = 0;
  PROCESSHUB_FIELDS(size)
};

class AnswersAtStop : public Worker {
 public:
  static void handlers(Handlers<AnswersAtStop>& h) { h.on<&AnswersAtStop::text>(); }
  void on_stop(StopReason /*reason*/) override {
    for (const auto& [size, reply] : open_) reply(std::string(size, 'x'));
  }

 private:
  void text(const Text& m, Reply<std::string> reply) { open_.emplace_back(m.size, std::move(reply)); }

  std::vector<std::pair<std::uint32_t, Reply<std::string>>> open_{};
};

}  // namespace

TEST_CASE("node driver: a local call needs no turn of the loop, unless its thread has a low priority") {
  World world;
  world.cluster.slow("b", 100ms);
  const auto& direct = world.call("b", 0);
  world.cluster.node("b").driver()->with_low_priority([&] { world.call("b", 1); });
  const auto& behind = world.call("b", 1);
  world.cluster.run_for(10ms);
  CHECK(direct.ok());
  CHECK(world.answered() == 1);
  world.cluster.run_for(500ms);
  CHECK(behind.answer == "2");
}

TEST_CASE("node driver: a full command queue refuses at once, and recovers") {
  World world;
  for (int i = 0; i < 100; ++i) world.call("a", 0);
  CHECK(world.call("a", 0).error.value().code == ErrorCode::overloaded);
  CHECK(world.cluster.restart_child("a", "x0").error.value().code == ErrorCode::overloaded);
  world.cluster.run_for(500ms);
  const auto& later = world.call("a", 0);
  world.cluster.run_for(10ms);
  CHECK(later.answer == "101");
}

TEST_CASE("node driver: the answers to one frame leave together, but do not wait for a slow worker") {
  World world;
  auto& faults = world.cluster.faults();
  faults.turn_delay_max = {};
  faults.worker.turn_max = 100us;
  for (int i = 0; i < kChildren; ++i) world.call("a", i);  // a worker reports its first work by itself
  world.cluster.run_for(10ms);
  world.calls.clear();
  world.answer_batches = 0;
  for (int i = 0; i < kChildren; ++i) world.call("a", i);
  world.cluster.run_for(10ms);
  CHECK(world.answered() == kChildren);
  CHECK(world.answer_batches == 1);

  faults.worker.hang = 0.2;
  faults.worker.hang_max = 1h;
  world.calls.clear();
  for (int i = 0; i < kChildren; ++i) world.call("a", i);
  world.cluster.run_for(3ms);
  const auto prompt = world.answered();
  world.cluster.run_for(500ms);
  CHECK(prompt == world.answered());
  CHECK(prompt > 0);
  CHECK(prompt < kChildren);
}

TEST_CASE("node driver: a stop gives up a stuck worker, and answers every request meanwhile") {
  World world;
  world.cluster.start("b", {{.id = "stuck", .type = "stuck"}});
  world.cluster.run_for(1s);
  auto& node = world.cluster.node("b");
  world.cluster.faults().worker.hang = 1;
  world.cluster.faults().worker.hang_max = 24h;
  const auto& open = world.cluster.call("b", "stuck", "add", "1", 50ms);
  world.cluster.run_for(5ms);
  node.stop();
  world.cluster.dispatch("b", "wakes the loop", {}, Scope::local);
  REQUIRE(world.cluster.run_until([&] { return node.driver()->loop().is_shutting_down(); }, 1s));
  const auto& call = world.call("b", 0);
  const auto& restart = world.cluster.restart_child("b", "x1");
  world.cluster.run_for(100ms);
  CHECK(call.error.value().code == ErrorCode::stopped);
  CHECK(restart.error.value().code == ErrorCode::stopped);
  CHECK(open.error.value().code == ErrorCode::timeout);
  CHECK(node.workers().count() == 1);
  CHECK(world.cluster.run_until([&] { return !node.running(); }, node.config().shutdown_timeout + 1s));
}

TEST_CASE("node driver: during a stop, an unhandled direct call near its deadline ends as stopped") {
  World world;
  auto& faults = world.cluster.faults();
  faults.turn_delay_max = {};
  faults.worker.turn_max = 100us;
  faults.worker.hang = 1;
  faults.worker.hang_max = 8ms;
  // At the first timeout, the loop adopts the other calls.
  for (int i = 0; i < 10; ++i) world.cluster.call("b", "x" + std::to_string(i), "add", "1", 2ms);
  for (int i = 10; i < kChildren; ++i)
    world.calls.push_back(&world.cluster.call("b", "x" + std::to_string(i), "add", "1", 11ms));
  world.cluster.run_for(1ms);
  world.cluster.node("b").stop();
  world.cluster.dispatch("b", "wakes the loop", {}, Scope::local);
  world.cluster.run_for(100ms);
  CHECK(world.answered() < kChildren - 10);
  for (const auto* call : world.calls) CHECK((call->ok() || call->error.value().code == ErrorCode::stopped));
}

TEST_CASE("node driver: during a stop, a direct call near its deadline gets its answer") {
  const ClusterOptions options{.classes = std::make_shared<UserClasses>()};
  options.classes->types.add<AnswersAtStop>("late");
  SimCluster cluster(options);
  cluster.add_node("a", {});
  cluster.run_for(3s);
  cluster.start("a", {{.id = "x", .type = "late"}});
  cluster.run_for(1s);
  cluster.faults().turn_delay_max = {};
  cluster.faults().worker.turn_max = 100us;
  const auto& expired = cluster.call("a", "x", "text", encode(Text{1}), 2ms);
  const auto& batched = cluster.call("a", "x", "text", encode(Text{1}), 11ms);
  const auto& large = cluster.call("a", "x", "text", encode(Text{2'000}), 11ms);
  cluster.run_for(3ms);
  CHECK(expired.error.value().code == ErrorCode::timeout);
  cluster.node("a").stop();
  cluster.dispatch("a", "wakes the loop", {}, Scope::local);
  cluster.run_for(100ms);
  CHECK(batched.ok());
  CHECK(large.ok());
}

TEST_CASE("node driver: a client that closes delivers its casts first, and refuses new requests") {
  World world;
  auto& client = world.cluster.add_client("client", {"a"});
  world.cluster.run_for(1s);
  for (int i = 0; i < 20; ++i) world.cluster.cast("client", "x0", "add", "1");
  world.cluster.cut_both("client", "a");
  client.begin_close();
  CHECK(world.call("client", 0).error.value().code == ErrorCode::stopped);
  world.cluster.run_for(100ms);
  world.cluster.heal_all();
  world.cluster.run_for(2s);
  const auto& total = world.call("b", 0);
  world.cluster.run_for(10ms);
  CHECK(total.answer == "21");
}

}  // namespace node_driver_test
