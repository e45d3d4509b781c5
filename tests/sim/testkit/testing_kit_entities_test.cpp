// The life cycle of entities, and tables in their state.
#include "tests/sim/testkit/testing_kit_entity_workers.hpp"

namespace testing_kit_entities_test {

using namespace entity_test;

TEST_CASE("entities: the first message activates one, and an idle one keeps its state only in the store") {
  Desk desk;
  REQUIRE(desk.call("pad/ada", Note{"one"}));
  CHECK(desk.cluster.lookup("b", "pad/ada").value().spec.entity);
  desk.await_dormant("pad/ada");
  for (const auto* node : {"a", "b", "c"}) CHECK(desk.cluster.list(node).empty());
  desk.restart_all();
  CHECK(desk.world.constructed == 1);
  CHECK(desk.cluster.stored_entities() == Texts{"pad/ada"});
  REQUIRE(desk.cluster.cast("c", "pad/ada", Note{"two"}));
  CHECK(desk.cluster.call("c", "pad/ada", Read{}).value() == Texts{"one", "two"});
}

TEST_CASE("entities: a read stores nothing, and one that is not durable starts from nothing") {
  Desk desk;
  CHECK(desk.notes("pad/nobody").empty());
  REQUIRE(desk.call("scrap/1", Note{"one"}));
  CHECK(desk.notes("scrap/1") == Texts{"one"});
  desk.await_dormant("scrap/1");
  CHECK(desk.notes("scrap/1").empty());
  CHECK(desk.cluster.stored_entities().empty());
}

TEST_CASE("entities: first calls from all nodes at once find one activation") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Desk desk({}, seed);
    for (const auto* id : {"pad/1", "scrap/1"})
      for (const auto* node : {"a", "b", "c", "client"}) desk.cluster.begin_call(node, id, Note{node});
    desk.cluster.run_for(1s);
    CHECK(desk.notes("pad/1").size() == 4);
    CHECK(desk.notes("scrap/1").size() == 4);
    CHECK(desk.world.constructed == 2);
  }
}

TEST_CASE("entities: handlers are exclusive unless the type is reentrant") {
  for (const bool reentrant : {false, true}) {
    Desk desk({.entities = {{.type = "pad", .reentrant = reentrant}}});
    REQUIRE(desk.call("pad/source", Note{"end"}));
    desk.cluster.begin_call("a", "pad/1", Copy{"pad/source"});
    desk.cluster.begin_call("a", "pad/1", Note{"other"});
    desk.cluster.run_for(1s);
    CHECK(desk.notes("pad/1") ==
          (reentrant ? Texts{"begin", "other", "end"} : Texts{"begin", "end", "other"}));
  }
}

TEST_CASE("entities: a config file declares a registered type, and its mistakes are named") {
  Desk desk(ph::HubConfig::from_text("[entity.book]\ndurable = true\nidle = 1s\n").value());
  REQUIRE(desk.call("book/1", Note{"one"}));
  desk.cluster.run_for(3s);
  CHECK(desk.cluster.runs_on("book/1").empty());
  CHECK(desk.notes("book/1") == Texts{"one"});
  CHECK_THROWS_WITH(Desk({.entities = {{.type = "boot"}}}),
                    doctest::Contains("entity 'boot': no such worker type"));
  CHECK(ph::HubConfig::from_text("[entity.book]\nidle = soon\n").error().message.find("idle") !=
        std::string::npos);
}

TEST_CASE("entities: calls keep their order while the entity goes dormant, and while nodes join and leave") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Desk desk({.entities = {{.type = "pad", .idle = 2ms}}}, seed);
    Texts asked;
    for (int step = 0; step < 300; ++step) {
      if (step == 60) desk.cluster.add_node("d");
      if (step == 180) desk.cluster.begin_leave("b");
      asked.push_back(std::to_string(step));
      for (const auto* id : {"pad/1", "pad/2", "pad/3", "pad/4"})
        desk.cluster.begin_call(seed % 2 == 0 ? "a" : "client", id, Note{asked.back()}, 30s);
      desk.cluster.run_for(step * 7 % 13 * 900us);
    }
    REQUIRE(desk.cluster.settle());
    for (const auto* id : {"pad/1", "pad/2", "pad/3", "pad/4"}) CHECK(desk.notes(id) == asked);
  }
}

TEST_CASE("entities: a reminder wakes a dormant entity, also after all nodes were lost") {
  Desk desk;
  REQUIRE(desk.call("pad/1", Remind{60'000}));
  const auto due = desk.cluster.now() + 60s;
  desk.await_dormant("pad/1");
  desk.restart_all();
  REQUIRE(desk.cluster.run_until([&] { return desk.world.call_ids.size() == 1; }, 2min));
  CHECK(std::chrono::abs(desk.cluster.now() - due) < 100ms);
  desk.await_dormant("pad/1");
  CHECK(desk.notes("pad/1") == Texts{"reminded"});
}

TEST_CASE("entities: erase clears state, entries and reminders, and the next message begins a new entity") {
  for (const bool dormant : {false, true}) {
    Desk desk;
    REQUIRE(desk.call("pad/1", Note{"old"}));
    REQUIRE(desk.call("pad/1", Put{{{"key", "value"}}}));
    REQUIRE(desk.call("pad/1", Remind{30'000}));
    if (dormant) desk.await_dormant("pad/1");
    REQUIRE(desk.cluster.erase("b", {"pad/1"}).value());
    CHECK(desk.cluster.stored_entities().empty());
    desk.cluster.run_for(1min);
    REQUIRE(desk.call("pad/1", Note{"new"}));
    desk.restart_all();
    CHECK(desk.notes("pad/1") == Texts{"new"});
    CHECK(desk.call("pad/1", List{}).value().empty());
  }
}

TEST_CASE("entities: a late copy of a call or an erase does not act on the next entity") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Desk desk({}, seed);
    desk.cluster.faults("late_copy=1 store_repeat=0.3");
    REQUIRE(desk.call("pad/1", Note{"old"}));
    REQUIRE(desk.cluster.erase("a", {"pad/1"}).value());
    REQUIRE(desk.call("pad/1", Note{"new"}));
    desk.cluster.run_for(12s);
    CHECK(desk.notes("pad/1") == Texts{"new"});
  }
}

TEST_CASE("entities: a throw undoes its turn, and the entity goes on") {
  Desk desk;
  REQUIRE(desk.call("pad/1", Note{"one"}));
  for (int round = 0; round < 20; ++round)
    CHECK(desk.call("pad/1", Note{"throw"}).error().code == ph::ErrorCode::worker_crashed);
  CHECK(desk.notes("pad/1") == Texts{"one"});
}

TEST_CASE("entities: a node that was paused does not answer from its old activation") {
  Desk desk;
  REQUIRE(desk.call("pad/1", Note{"one"}));
  const auto home = desk.cluster.runs_on("pad/1").at(0);
  desk.cluster.pause(home);
  REQUIRE(desk.cluster.call(home == "a" ? "b" : "a", "pad/1", Note{"two"}, 30s));
  desk.cluster.resume(home);
  REQUIRE(desk.cluster.call(home, "pad/1", Note{"three"}, 30s));
  REQUIRE(desk.cluster.settle());
  CHECK(desk.cluster.runs_on("pad/1").size() == 1);
  CHECK(desk.notes("pad/1") == Texts{"one", "two", "three"});
}

TEST_CASE("entities: keys, the number of active ones and the rate of activations are limited") {
  Desk desk({.max_active_entities = 3, .activation_rate = 2});
  for (const auto* node : {"b", "c"}) REQUIRE(desk.cluster.leave(node));
  const auto refusal = [&](const std::string& id) {
    const auto began = desk.cluster.now();
    auto error = desk.cluster.call("a", id, Read{}).error();
    CHECK(desk.cluster.now() - began < 10ms);
    return error;
  };
  CHECK(refusal("pad/" + std::string(252, 'k')).code == ph::ErrorCode::invalid);
  CHECK(refusal("pad/two words").code == ph::ErrorCode::invalid);
  CHECK(refusal("pad/").code == ph::ErrorCode::no_such_child);
  for (const auto& id : {"scrap/" + std::string(249, 'k'), std::string("scrap/2")})
    REQUIRE(desk.cluster.call("a", id, Read{}));
  CHECK(refusal("pad/3").message.ends_with("(activation_rate is 2)"));
  desk.cluster.run_for(1s);
  REQUIRE(desk.cluster.call("a", "scrap/3", Read{}));  // only durable ones make room
  CHECK(refusal("pad/4").message.ends_with("(max_active_entities is 3)"));
}

TEST_CASE("table: it has what a map has, through throws, restarts and moves") {
  for (const std::string id : {"pad/1", "book"}) {
    Desk desk;
    desk.start_book("book");
    Entries model;
    for (int step = 0; step < 60; ++step) {
      Put put{.throws = step % 20 == 3};
      for (int left = step == 10 ? 25'000 : 3; left > 0; --left)
        put.entries[std::to_string(left * (step + 1) % 30'011)] =
            (left + step) % 3 == 0 ? "" : std::to_string(step);
      CHECK(desk.call(id, put).ok() == !put.throws);
      for (const auto& [key, value] : put.throws ? Entries() : put.entries) model[key] = value;
      std::erase_if(model, [](const auto& entry) { return entry.second.empty(); });
      if (step == 20) desk.cluster.add_node("d");
      if (step == 30) REQUIRE(desk.call(id, Clear{}));
      if (step == 30) model.clear();
      if (step % 9 == 8) desk.restart_all();
      if (step % 9 == 8) CHECK(desk.call(id, List{}).value() == model);
    }
  }
}

TEST_CASE("table: a child that is erased and started again has no entries") {
  Desk desk;
  desk.start_book("book");
  REQUIRE(desk.call("book", Put{{{"old", "1"}}}));
  REQUIRE(desk.cluster.erase("a", {"book"}));
  desk.start_book("book");
  REQUIRE(desk.call("book", Put{{{"new", "2"}}}));
  desk.restart_all();
  CHECK(desk.call("book", List{}).value() == Entries{{"new", "2"}});
}

TEST_CASE("table: in a child that is not durable it moves as a map does") {
  Desk desk({.migration = {"hot_swap"}});
  desk.start_book("book", false);
  REQUIRE(desk.call("book", Put{{{"key", "value"}}}));
  REQUIRE(desk.cluster.leave(desk.cluster.runs_on("book").at(0)));
  CHECK(desk.call("book", List{}).value() == Entries{{"key", "value"}});
}

TEST_CASE("table: a key that is too long fails its call, and changes nothing") {
  Desk desk;
  REQUIRE(desk.call("pad/1", Put{{{"key", "value"}}}));
  const auto refused = desk.call("pad/1", Put{{{std::string(ph::kMaxTableKey, 'k'), "value"}}});
  CHECK(refused.error().message.find("the limit is 1 KiB") != std::string::npos);
  CHECK(desk.call("pad/1", List{}).value() == Entries{{"key", "value"}});
}

}  // namespace testing_kit_entities_test
