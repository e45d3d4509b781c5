// Where the handlers of a durable worker meet each other, the store, a stop or another version.
#include <doctest/doctest.h>

#include <set>

#include "processhub/testing.hpp"
#include "tests/support/shop_worker.hpp"

namespace testing_kit_handlers_test {

using namespace shop_test;
using namespace std::chrono_literals;

// clang-format off
struct Print { using ph_answer = void; bool blocks = false; PROCESSHUB_FIELDS(blocks) };
struct Bonus { using ph_answer = void; PROCESSHUB_FIELDS() };
struct Keep  { using ph_answer = void; PROCESSHUB_FIELDS() };
struct Flush { using ph_answer = void; PROCESSHUB_FIELDS() };
struct Plan  { using ph_answer = void; PROCESSHUB_FIELDS() };
namespace v1 { struct Count { std::uint8_t by = 0; PROCESSHUB_FIELDS(by) }; }
namespace v2 { struct Count { int by = 0; PROCESSHUB_FIELDS(by) }; }
// clang-format on

struct World {
  int starts = 0;
  int printed = 0;
  bool refuses_bonus = false;
  bool plans_at_start = false;
  std::set<std::string> bonus_ids{};
};

struct Branch : Shop {
  static inline bool is_new = true;
  explicit Branch(World& outside) : world(outside) {}
  static void handlers(ph::Handlers<Branch>& h) {
    Shop::handlers(h);
    h.on<&Branch::print>().on<&Branch::plan>().on<&Branch::keep>(ph::reentrant).on<&Branch::flush_soon>();
    if (is_new) h.on<&Branch::bonus>(ph::transactional).on<&Branch::count<v2::Count>>();
    if (!is_new) h.on<&Branch::count<v1::Count>>();
  }
  void on_start(ph::StartReason /*why*/) override {
    ++world.starts;
    if (world.plans_at_start) ctx().remind("bonus", ctx().now(), Bonus{});
    if (ctx().id() == "shop/expired") ctx().erase_self();
  }
  void on_stop(ph::StopReason /*why*/) override {
    if (ctx().id() == "shop/unflushed") throw std::runtime_error("it cannot flush");
  }
  ph::Task<> print(Print m) {
    state().notes.emplace_back("number");
    if (m.blocks) co_return static_cast<void>(co_await ctx().blocking([this] { ++world.printed; }));
    co_await ctx().saved();
    const auto before = ctx().now();
    co_await ctx().saved();
    world.printed += ctx().now() == before ? 1 : 100;
  }
  void plan(Plan /*m*/) { ctx().remind("bonus", ctx().now() + 10s, Bonus{}); }
  ph::Result<void> bonus(Bonus /*m*/) {
    state().notes.emplace_back("bonus");
    world.bonus_ids.insert(ctx().call_id());
    if (world.refuses_bonus) return ph::Error::of("poor", "there is no money");
    return {};
  }
  template <class Count>
  void count(Count m) {
    state().notes.push_back(std::to_string(m.by));
  }
  void keep(Keep /*m*/, const ph::Reply<void>& reply) { kept.push_back(reply); }
  void flush_soon(Flush /*m*/) {
    ctx().after(1s, [this] { spawn(flush()); });
  }
  ph::Task<> flush() {
    static_cast<void>(co_await ctx().blocking([] {}));
    for (const auto& reply : std::exchange(kept, {})) reply();
  }
  std::vector<ph::Reply<void>> kept;
  World& world;
};

/// "shop/KEY" is a durable entity, and "till" a durable child.
struct Mall {
  explicit Mall(std::uint64_t seed = 1, const ph::HubConfig& config = {})
      : cluster({.seed = seed, .types = types(true), .config = config}) {
    cluster.add_nodes({"a", "b"});
    REQUIRE(cluster.settle());
    cluster.add_client("client");
    REQUIRE(cluster.ensure("a", {{.id = "till", .type = "till", .durable = true}}));
    world.starts = 0;
  }
  ph::WorkerTypes types(bool is_new) {
    Branch::is_new = is_new;
    const auto make = [this] { return std::make_unique<Branch>(world); };
    return ph::WorkerTypes{}
        .entity<Branch>("shop", {.durable = true, .idle = 5s}, make)
        .add<Branch>("till", make);
  }
  auto call(const std::string& id, const auto& message) { return cluster.call("client", id, message, 30s); }
  auto begin(const std::string& id, const auto& message) {
    return cluster.begin_call("client", id, message, 2min);
  }
  auto await(const auto& pending) {
    REQUIRE(cluster.run_until([&] { return pending.ready(); }, 3min));
    return pending.result();
  }
  void send(const std::string& id, const auto& message) { REQUIRE(cluster.send("client", id, message)); }
  Texts notes(const std::string& id) { return call(id, Read{}).value(); }
  std::string home(const std::string& id) { return notes(id), cluster.runs_on(id).at(0); }
  void install(const std::string& node, bool is_new) {
    cluster.restart(node, types(is_new));
    REQUIRE(cluster.settle());
  }

  World world;
  ph::testing::Cluster cluster;
};

using Test = std::function<void(Mall&, const std::string&)>;

void for_child_and_entity(const Test& test, const ph::HubConfig& config = {}) {
  for (const std::string id : {"till", "shop/1"}) {
    CAPTURE(id);
    Mall mall(1, config);
    test(mall, id);
    CHECK(mall.cluster.check());
  }
}

TEST_CASE("handlers: an error is undone in place, and a waiting handler neither sees it nor ends") {
  for_child_and_entity(
      [](Mall& mall, const std::string& id) {
        const auto watch = mall.begin(id, Watch{});
        CHECK(mall.call(id, Sell{100ms, true}).error().reason == "declined");
        mall.send(id, Note{"fail"});
        mall.send(id, Sell{100ms, true});
        REQUIRE(mall.cluster.run_until([&] { return mall.cluster.dead_letters().size() == 2; }, 10s));
        CHECK(mall.notes(id) == Texts{"watching"});
        CHECK_FALSE(watch.ready());
        const auto starts = mall.world.starts;
        REQUIRE(mall.call(id, Sell{}));
        CHECK(mall.await(watch).value() == 11);
        mall.cluster.run_for(3s);
        CHECK(mall.notes(id).size() == 4);
        CHECK(mall.world.starts == starts + 1);  // for the members outside its state
      },
      {.send_attempts = 2});
}

TEST_CASE("handlers: an error does not undo a handler that has just ended") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    Mall mall(seed);
    mall.notes("shop/1");
    const auto slow = mall.begin("shop/1", Slow{50ms});
    mall.cluster.run_for(seed * 1ms);
    mall.send("shop/1", Note{"fail"});
    CHECK(mall.await(slow).ok());
    CHECK(mall.notes("shop/1") == Texts{"begun", "ended"});
  }
}

TEST_CASE("handlers: interleaved calls each keep their call_id through every kind of wait") {
  for_child_and_entity([](Mall& mall, const std::string& id) {
    std::set<std::string> distinct{""};
    for (const auto& pending : {mall.begin(id, Keys{}), mall.begin(id, Keys{})}) {
      const auto ids = mall.await(pending).value();
      CHECK(ids == Texts(5, ids.front()));
      CHECK(distinct.insert(ids.front()).second);
    }
  });
}

TEST_CASE("handlers: blocking and saved() wait for the store, but not in a transaction") {
  for (const bool blocks : {true, false})
    for_child_and_entity([blocks](Mall& mall, const std::string& id) {
      mall.notes(id);
      mall.cluster.cut_store();
      const auto print = mall.begin(id, Print{blocks});
      mall.cluster.run_for(2s);
      CHECK(mall.world.printed == 0);
      mall.cluster.heal();
      CHECK(mall.await(print).ok());
      mall.send(id, Print{blocks});
      mall.cluster.run_for(500ms);
      CHECK(mall.world.printed == (blocks ? 2 : 1));
      if (!blocks)
        CHECK(mall.cluster.waiting_messages().at(0).error.find("saved() cannot") != std::string::npos);
    });
}

TEST_CASE("handlers: a const handler that sends is deduplicated, and a retry revives no stopped entity") {
  for_child_and_entity([](Mall& mall, const std::string& id) {
    mall.cluster.faults("late_copy=0.7");
    for (int call = 0; call < 10; ++call) REQUIRE(mall.call(id, Pass{"shop/2"}));
    mall.cluster.run_for(1min);
    CHECK(mall.notes("shop/2").size() == 10);
  });
  Mall mall;
  mall.cluster.faults("late_copy=0.7");
  for (int key = 0; key < 20; ++key) {
    REQUIRE(mall.call("shop/called-" + std::to_string(key), Note{"close"}));
    for (const auto* text : {"one", "two", "close"})
      mall.send("shop/sent-" + std::to_string(key), Note{text});
  }
  mall.cluster.run_for(1min);
  CHECK(mall.world.starts == 40);
  CHECK(mall.cluster.stored_entities().empty());
}

TEST_CASE("handlers: mailbox, inbox and reminders take turns") {
  for_child_and_entity([](Mall& mall, const std::string& id) {
    for (int call = 0; call < 100; ++call) mall.begin(id, Sell{20ms});
    mall.cluster.run_for(1s);
    const auto& notes = mall.cluster.worker<Branch>(id)->state().notes;
    CHECK(std::ranges::count(notes, "sent") > 10);
    CHECK(std::ranges::count(notes, "reminded") > 10);
    REQUIRE(mall.cluster.run_until([&] { return std::ranges::count(notes, "cast") == 100; }, 1min));
    mall.notes(id);
    for (int message = 0; message < 100; ++message) mall.cluster.begin_send("client", id, Slow{20ms});
    mall.cluster.run_for(100ms);
    REQUIRE(mall.call(id, Sell{}));
    CHECK(mall.cluster.waiting_messages().size() > 80);
  });
}

TEST_CASE("handlers: transactions go on when a large state pauses the saves") {
  for_child_and_entity([](Mall& mall, const std::string& id) {
    REQUIRE(mall.call(id, Note{std::string(500'000, 'x')}));
    for (int call = 0; call < 5; ++call) mall.begin(id, Relay{});
    CHECK(mall.call(id, Relay{}).ok());
  });
}

TEST_CASE("handlers: a cycle of transactions is refused, and so is a transaction without a durable worker") {
  Mall mall;
  const auto began = mall.cluster.now();
  const auto first = mall.begin("shop/1", Relay{"shop/2", "shop/1"});
  CHECK(mall.await(first).error().code == ph::ErrorCode::would_block);
  CHECK(mall.cluster.now() - began < 2s);
  REQUIRE(mall.cluster.ensure("a", {{.id = "stall", .type = "till"}}));
  CHECK(mall.call("stall", Sell{}).error().message.ends_with("is not durable"));
  CHECK(mall.call("stall", Keys{}).value() == Texts(5));
}

TEST_CASE("handlers: an exception right after a wait reaches the caller") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Mall mall(seed);
    mall.cluster.faults("store_delay_max=20ms");
    if (seed % 2 == 0) mall.begin("shop/1", Note{"before"});
    CHECK(mall.call("shop/1", Slow{0ms, true}).error().message.ends_with("crashed: the bank is unavailable"));
  }
}

TEST_CASE("handlers: a call with retry runs again when its coroutine was lost") {
  for (const bool by_client : {true, false})
    for_child_and_entity([by_client](Mall& mall, const std::string& id) {
      const auto home = mall.home(id);
      const auto* caller = by_client ? "client" : home == "a" ? "b" : "a";
      const auto slow = mall.cluster.begin_call(caller, id, Slow{2s}, {.timeout = 30s, .retry = true});
      mall.cluster.run_for(1s);
      mall.cluster.crash(home);
      CHECK(mall.await(slow).ok());
      CHECK(mall.notes(id) == Texts{"begun", "begun", "ended"});
    });
}

TEST_CASE("handlers: an entity that makes no progress backs off, and its messages fail") {
  for (const std::string id : {"shop/expired", "shop/unflushed"}) {
    CAPTURE(id);
    Mall mall;
    mall.send(id, Note{"finish"});
    REQUIRE(mall.cluster.run_until([&] { return mall.cluster.dead_letters().size() == 1; }, 2min));
    REQUIRE(mall.cluster.cast("client", id, Note{"finish"}));
    CHECK(mall.call(id, Note{"finish"}).error().code ==
          (id == "shop/expired" ? ph::ErrorCode::start_failed : ph::ErrorCode::worker_crashed));
    mall.cluster.run_for(1min);
    CHECK(mall.world.starts < 25);
  }
}

TEST_CASE("handlers: an erase interrupts a handler that hangs") {
  Mall mall;
  for (const auto* id : {"shop/sent", "shop/called", "shop/exclusive"}) REQUIRE(mall.call(id, Note{"one"}));
  mall.send("shop/sent", Sell{1h});
  const auto called = mall.begin("shop/called", Sell{1h});
  const auto exclusive = mall.begin("shop/exclusive", Slow{1h});
  const auto queued = mall.begin("shop/exclusive", Note{"before the stop"});
  mall.cluster.run_for(1s);
  CHECK(mall.cluster.erase("a", {"shop/sent", "shop/called", "shop/exclusive"}).value().status ==
        ph::CallStatus::ok);
  CHECK(mall.await(called).error().code == ph::ErrorCode::stopped);
  CHECK(mall.await(queued).error().code == ph::ErrorCode::stopped);
  CHECK(mall.await(exclusive).error().code == ph::ErrorCode::unknown);
  mall.cluster.run_for(10s);
  CHECK(mall.cluster.stored_entities().empty());
  CHECK(mall.cluster.waiting_messages().empty());
  CHECK(mall.cluster.dead_letters().at(0).error.starts_with("a stop"));
}

TEST_CASE("handlers: a sent message that only another node can handle waits in order") {
  for (const bool is_unknown : {true, false})
    for_child_and_entity([is_unknown](Mall& mall, const std::string& id) {
      const auto home = mall.home(id);
      mall.install(home, false);
      is_unknown ? mall.send(id, Bonus{}) : mall.send(id, v2::Count{1'000});
      mall.send(id, Note{"after"});
      mall.cluster.run_for(2min);
      CHECK(mall.notes(id).empty());
      CHECK(mall.cluster.waiting_messages().at(0).error.starts_with("it waits for a node"));
      mall.install(home, true);
      mall.cluster.run_for(5s);
      CHECK(mall.notes(id) == Texts{is_unknown ? "bonus" : "1000", "after"});
    });
}

TEST_CASE("handlers: a reminder outlasts a rollback of all nodes") {
  for_child_and_entity([](Mall& mall, const std::string& id) {
    REQUIRE(mall.call(id, Plan{}));
    for (const auto* node : {"a", "b"}) mall.install(node, false);
    mall.cluster.run_for(2min);
    REQUIRE(mall.call(id, Note{"remind"}));
    mall.cluster.run_for(1s);
    for (const auto* node : {"a", "b"}) mall.install(node, true);
    REQUIRE(mall.cluster.run_until([&] { return !mall.world.bonus_ids.empty(); }, 40s));
    CHECK(mall.notes(id) == Texts{"remind", "reminded", "bonus"});
  });
}

TEST_CASE("handlers: a reminder that fails for good is a stored dead letter, with its call_id as its tag") {
  for_child_and_entity([](Mall& mall, const std::string& id) {
    mall.world.refuses_bonus = true;
    REQUIRE(mall.call(id, Plan{}));
    mall.cluster.run_for(1min);
    const auto dead = mall.cluster.dead_letters().at(0);
    CHECK(dead.message == "bonus");
    CHECK(dead.attempts == 6);
    CHECK(dead.error.ends_with("there is no money"));
    CHECK(mall.world.bonus_ids == std::set{dead.tag});
    mall.world.refuses_bonus = false;
    REQUIRE(mall.call(id, Plan{}));
    mall.cluster.run_for(11s);
    CHECK(mall.notes(id) == Texts{"bonus"});
    CHECK(mall.world.bonus_ids.size() == 2);
  });
}

TEST_CASE("handlers: an on_start that sets a failing reminder again does not restart its attempts") {
  for_child_and_entity([](Mall& mall, const std::string& id) {
    mall.world.refuses_bonus = mall.world.plans_at_start = true;
    CHECK_FALSE(mall.call(id, Sell{0ms, true}));
    mall.cluster.run_for(50s);
    CHECK(mall.world.bonus_ids.size() == 1);
    CHECK(mall.cluster.dead_letters().size() == 1);
  });
}

TEST_CASE("handlers: a declined transaction loses no timer of another handler, and starves no inbox") {
  for_child_and_entity([](Mall& mall, const std::string& id) {
    REQUIRE(mall.call(id, Note{"later"}));
    CHECK_FALSE(mall.call(id, Sell{10ms, true}));
    mall.cluster.run_for(2s);
    CHECK(mall.notes(id) == Texts{"later", "timer"});
  });
  for_child_and_entity([](Mall& mall, const std::string& id) {
    for (int call = 0; call < 100; ++call) mall.begin(id, Sell{100ms, true});
    mall.cluster.run_for(500ms);
    mall.send(id, Note{"between"});
    CHECK(mall.cluster.run_until([&] { return mall.cluster.waiting_messages().empty(); }, 1s));
  });
}

TEST_CASE("handlers: a sent handler may wait for the blocking function of a timer") {
  for_child_and_entity([](Mall& mall, const std::string& id) {
    REQUIRE(mall.call(id, Flush{}));
    mall.send(id, Keep{});
    CHECK(mall.cluster.run_until([&] { return mall.cluster.waiting_messages().empty(); }, 2s));
  });
}

TEST_CASE("handlers: a kept Reply whose caller has timed out holds up no move") {
  for_child_and_entity([](Mall& mall, const std::string& id) {
    CHECK_FALSE(mall.cluster.call("client", id, Keep{}, 1s));
    mall.cluster.run_for(1s);
    const auto left = mall.cluster.begin_leave(mall.home(id));
    CHECK(mall.cluster.run_until([&] { return left.ready(); }, 4s));
  });
}

}  // namespace testing_kit_handlers_test
