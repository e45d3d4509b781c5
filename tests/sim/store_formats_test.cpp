// Delayed messages, reminders and the poll: in each store format, and with a store whose clock differs.
#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/api/sending.hpp"
#include "processhub/worker.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace store_formats_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

namespace {

// clang-format off
struct Ring   { int number = 0; PROCESSHUB_FIELDS(number) };
struct Relay  { std::string to{}; milliseconds after{}; int count = 1; bool quits_first = false; PROCESSHUB_FIELDS(to, after, count, quits_first) };
struct Remind { milliseconds after{}; PROCESSHUB_FIELDS(after) };
struct Quit   { PROCESSHUB_FIELDS() };
// clang-format on

class Bell : public Worker {
 public:
  explicit Bell(std::vector<int>& rung) : rung_(rung) {}
  static void handlers(Handlers<Bell>& h) {
    h.on<&Bell::ring>().on<&Bell::relay>().on<&Bell::remind>().on<&Bell::quit>();
  }
  Ring& state() { return last_; }

 private:
  void ring(const Ring& m) { rung_.push_back((last_ = m).number); }
  void relay(const Relay& m) {
    if (m.quits_first) ctx().send(m.to, Quit{});
    for (int number = 0; number < m.count; ++number) ctx().send(m.to, Ring{number}, {.after = m.after});
  }
  void remind(const Remind& m) { ctx().remind("ring", ctx().now() + m.after, Ring{}); }
  void quit(const Quit& /*unused*/) { ctx().erase_self(); }

  std::vector<int>& rung_;
  Ring last_{};
};

struct Tower {
  explicit Tower(std::uint32_t format = store::kLatestFormat, Duration clock_lead = {}) {
    classes->types.entity<Bell>("bell", {.durable = true, .idle = 2s}, make).add<Bell>("child", make);
    referee() = store::Referee(format, clock_lead);
    cluster.run_for(1min);  // so that the store's clock can be behind
    for (const auto* name : {"a", "b", "c"}) cluster.add_node(name, {"a"});
    cluster.run_for(5s);
  }

  store::Referee& referee() { return cluster.store()->referee; }
  void await(const Operation& op) {
    REQUIRE(cluster.run_until([&] { return op.done(); }, 20s));
    REQUIRE(op.ok());
  }
  template <class M>
  void call(const std::string& id, const M& message) {
    await(cluster.call("a", id, std::string(message_name<M>()), encode(message), 10s));
  }
  void send(const std::string& id, milliseconds after) {
    const auto envelope = envelope_of(message_name<Ring>(), encode(Ring{}), {.after = after});
    await(cluster.call("a", id, std::string(kSendMessage), encode(envelope), 10s));
  }
  /// As if its doorbell were lost.
  template <class M = Ring>
  void store_message(const std::string& id, const M& body = {}, std::uint64_t delay = 0) {
    const auto message = std::make_shared<const store::Message>(store::Message{
        id, 0, id + std::to_string(callers), std::string(message_name<M>()), encode(body), delay});
    referee().judge(store::Send{++callers, 1, 0, message, 10}, cluster.now());
  }
  void start_child(const std::string& id) {
    await(cluster.start("a", {{.id = id, .type = "child", .durable = true}}));
  }
  bool rings(std::size_t times, Duration within) {
    return cluster.run_until([&] { return rung.size() == times; }, within);
  }
  void check_rings_after(Duration delay, const std::function<void()>& cause) {
    rung.clear();
    const auto due = cluster.now() + delay;
    cause();
    REQUIRE(rings(1, delay + 1s));
    CHECK((cluster.now() - due).count() >= 0);
    CHECK((cluster.now() - due).count() < 50'000);
  }

  std::vector<int> rung{};
  const std::function<std::unique_ptr<Bell>()> make = [this] { return std::make_unique<Bell>(rung); };
  const std::shared_ptr<UserClasses> classes = std::make_shared<UserClasses>();
  SimCluster cluster{{.classes = classes, .store = true}};
  std::uint64_t callers = 0;
};

void with_each_format_and_clock(const std::function<void(Tower&)>& test) {
  for (const std::uint32_t format : {2U, 3U}) {
    for (const auto lead : {0s, 30s, -30s}) {
      INFO("format " << format << ", the store's clock leads by " << lead.count() << " s");
      Tower tower(format, lead);
      test(tower);
    }
  }
}

}  // namespace

TEST_CASE("store formats: delayed messages and reminders are on time") {
  with_each_format_and_clock([](Tower& tower) {
    tower.start_child("child");
    for (const auto delay : {5ms, 300ms, 1'400ms, 3'001ms, 9'000ms}) {
      for (const auto& id : {"bell/" + std::to_string(delay.count()), std::string("child")}) {
        INFO(id << " after " << delay.count() << " ms");
        tower.check_rings_after(delay, [&] { tower.send(id, delay); });
        tower.check_rings_after(delay, [&] { tower.call("bell/sender", Relay{id, delay}); });
        tower.check_rings_after(delay, [&] { tower.call(id, Remind{delay}); });
      }
    }
  });
}

TEST_CASE("store formats: messages with the same delay keep their order") {
  with_each_format_and_clock([](Tower& tower) {
    tower.call("bell/sender", Relay{"bell/1", 2s, 1'100});
    REQUIRE(tower.rings(1'100, 3s));
    CHECK(std::ranges::is_sorted(tower.rung));
  });
}

TEST_CASE("store formats: an erase discards the delayed messages that were sent before it") {
  with_each_format_and_clock([](Tower& tower) {
    tower.start_child("child");
    for (const auto* id : {"child", "bell/stopped", "bell/quits"}) tower.send(id, 10s);
    tower.cluster.run_for(5s);
    tower.await(tower.cluster.erase("a", protocol::event::Select::ids, {"child", "bell/stopped"}));
    tower.start_child("child");
    tower.check_rings_after(10s, [&] { tower.call("bell/sender", Relay{"bell/quits", 10s, 1, true}); });
  });
}

TEST_CASE("store formats: an erase that is handled late discards only earlier delayed messages") {
  for (const std::uint32_t format : {2U, 3U}) {
    for (const std::string id : {"bell/1", "child"}) {
      INFO("format " << format << ", " << id);
      Tower tower(format);
      tower.store_message(id, Ring{1}, 1);
      tower.store_message(id, Quit{});
      tower.store_message(id, Ring{2});
      tower.store_message(id, Ring{3}, 1);
      const auto all = std::make_shared<const std::string>(store::kPartitions, '1');
      tower.referee().judge(store::DeliverDue{all, 9}, tower.cluster.now() + 1us);
      for (int starts = 0; starts < 2; ++starts) {
        if (id == "child") tower.start_child(id);
        tower.cluster.run_for(5s);
      }
      CHECK(tower.rung == std::vector{2, 3});
    }
  }
}

TEST_CASE("store formats: delayed messages are no part of their receiver's record") {
  Tower tower;
  tower.call("bell/sender", Relay{"bell/1", 24h, 1'000});
  tower.check_rings_after(0s, [&] { tower.send("bell/1", 0s); });
  tower.cluster.run_for(1s);
  CHECK(tower.referee().all_entities().at("bell/1").record->size() < 200);
  CHECK(tower.referee().all_messages(store::Box::delayed).size() == 1'000);
}

TEST_CASE("store formats: delayed messages of format 2 arrive after the upgrade") {
  for (const auto* id : {"bell/in-its-record", "in-its-inbox"}) {
    Tower tower(2);
    tower.check_rings_after(10s, [&] {
      tower.send(id, 10s);
      tower.cluster.run_for(1s);
      store::Upgrade upgrade;
      for (const auto* node : tower.cluster.nodes()) upgrade.ready.push_back(node->id());
      REQUIRE(tower.referee().judge(upgrade, tower.cluster.now()).outcome == store::Outcome::done);
      tower.cluster.run_for(3s);
      tower.start_child("in-its-inbox");
    });
  }
}

TEST_CASE("store formats: receivers that do not exist leave the poll, and delay no other") {
  Tower tower;
  for (int number = 0; number < 6'000; ++number) tower.store_message("nobody-" + std::to_string(number));
  for (int number = 0; number < 10; ++number) tower.store_message("gong/" + std::to_string(number));
  tower.cluster.run_for(3s);
  const auto all = std::make_shared<const std::string>(store::kPartitions, '1');
  CHECK(tower.referee().judge(store::FindReceivers{all, {}, 1}, tower.cluster.now()).ids.empty());

  for (int number = 0; number < 10; ++number) tower.store_message("bell/" + std::to_string(number));
  CHECK(tower.rings(10, 1'200ms));
  for (int number = 0; number < 10; ++number) tower.start_child("nobody-" + std::to_string(number));
  CHECK(tower.rings(20, 2s));
  (tower.classes->types_of["d"] = tower.classes->types).entity<Bell>("gong", {.durable = true}, tower.make);
  tower.cluster.add_node("d", {"a"});
  CHECK(tower.rings(30, 4s));

  // The sweep clears a wrong mark, at 100 receivers a second on each node.
  tower.cluster.run_for(3s);
  for (int number = 0; number < 10; ++number) {
    const auto id = "bell/marked-" + std::to_string(number);
    tower.store_message(id);
    tower.referee().judge(store::MarkStrays{{id}}, tower.cluster.now());
  }
  CHECK_FALSE(tower.rings(40, 3s));
  CHECK(tower.rings(40, 20s));
}

}  // namespace store_formats_test
