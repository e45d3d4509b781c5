// send(): exactly once, in order, with retries and dead letters.
#include "tests/sim/testkit/testing_kit_entity_workers.hpp"

namespace testing_kit_send_test {

using namespace entity_test;

TEST_CASE("send: a long inbox is handled in order, by entities and by children") {
  Desk desk;
  desk.start_book("book");
  Texts sent;
  for (int number = 0; number < 500; ++number) {
    sent.push_back(std::to_string(number));
    desk.cluster.begin_send("client", "pad/1", Note{sent.back()});
    desk.cluster.begin_call("b", "pad/2", Forward{"book", sent.back()});
  }
  desk.cluster.run_for(1s);
  desk.await_inboxes();
  CHECK(desk.notes("pad/1") == sent);
  CHECK(desk.notes("book") == sent);
}

TEST_CASE("send: a handler that throws sends nothing") {
  Desk desk;
  CHECK_FALSE(desk.call("pad/1", Forward{"pad/2", "lost", true}));
  REQUIRE(desk.call("pad/1", Forward{"pad/2", "kept"}));
  desk.await_inboxes();
  CHECK(desk.notes("pad/2") == Texts{"kept"});
}

TEST_CASE("send: a worker that is not durable sends too") {
  Desk desk;
  for (const auto* text : {"one", "two"}) REQUIRE(desk.call("scrap/1", Forward{"pad/1", text}));
  desk.cluster.run_for(1s);
  CHECK(desk.notes("pad/1") == Texts{"one", "two"});
}

TEST_CASE("send: a message waits for a receiver that does not exist or is not durable") {
  Desk desk;
  REQUIRE(desk.cluster.send("a", "book", Note{"early"}));
  desk.cluster.run_for(5s);
  desk.start_book("book", false);
  desk.cluster.run_for(2h / 60);
  CHECK(desk.notes("book").empty());
  CHECK(desk.cluster.waiting_messages().at(0).attempts == 0);
  REQUIRE(desk.cluster.erase("a", {"book"}));
  desk.start_book("book");
  desk.await_inboxes();
  CHECK(desk.notes("book") == Texts{"early"});
}

TEST_CASE("send: a failed attempt is undone, holds back the inbox, and is no restart") {
  for (const std::string id : {"pad/1", "book"}) {
    for (const std::string how : {"throw", "fail"}) {
      CAPTURE(id);
      CAPTURE(how);
      Desk desk({.max_restarts = 1});
      desk.start_book("book");
      for (const auto& text : Texts{"before", how, "after"}) desk.cluster.begin_send("a", id, Note{text});
      desk.cluster.run_for(10s);  // attempts at 0, 1, 3 and 7 s
      const auto head = desk.cluster.waiting_messages().at(0);
      CHECK(head.attempts == 4);
      CHECK(head.error.find("the pad is broken") != std::string::npos);
      CHECK(desk.notes(id) == Texts{"before"});
      desk.world.is_broken = false;
      desk.await_inboxes();
      CHECK(desk.notes(id) == Texts{"before", how, "after"});
      CHECK(std::ranges::count(desk.world.call_ids, head.tag) == 5);
    }
  }
}

TEST_CASE("send: after the last attempt a message is a dead letter, and the others go on") {
  Desk desk({.send_attempts = 3});
  REQUIRE(desk.cluster.send("a", "pad/1", Note{"throw"}));
  REQUIRE(desk.cluster.send("a", "pad/1", Unknown{}));
  REQUIRE(desk.cluster.send("a", "pad/1", Note{"after"}));
  desk.await_inboxes();
  CHECK(desk.notes("pad/1") == Texts{"after"});
  const auto dead = desk.cluster.dead_letters();
  REQUIRE(dead.size() == 2);
  CHECK(dead[0].attempts == 3);
  CHECK(dead[1].error.starts_with("the class has no handler for it"));
}

TEST_CASE("send: a message whose receiver's node dies each time becomes a dead letter") {
  Desk desk({.send_attempts = 3});
  desk.start_book("slow");
  REQUIRE(desk.cluster.send("client", "pad/1", Copy{"slow"}));
  int killed = 0;
  const auto handles = [&] {
    auto* pad = desk.cluster.worker<Pad>("pad/1");
    return pad != nullptr && !pad->state().notes.empty();
  };
  for (; desk.cluster.run_until(handles, 30s); ++killed) {
    const auto home = desk.cluster.runs_on("pad/1").at(0);
    desk.cluster.crash(home);
    desk.cluster.restart(home);
    REQUIRE(killed < 10);
  }
  CHECK(killed == 3);
  CHECK(desk.cluster.dead_letters().size() == 1);
}

TEST_CASE("send: a coroutine runs alone, and nothing of it is saved before its end") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Desk desk({.entities = {{.type = "pad", .reentrant = true}}}, seed);
    REQUIRE(desk.call("pad/source", Note{"end"}));
    REQUIRE(desk.cluster.send("client", "pad/1", Copy{"pad/source"}));
    desk.cluster.run_for(30ms);
    const auto other = desk.cluster.begin_call("client", "pad/1", Note{"other"}, 30s);
    desk.cluster.run_for(seed * 8ms);
    if (seed % 2 == 0) desk.cluster.crash(desk.cluster.runs_on("pad/1").at(0));
    desk.await_inboxes();
    REQUIRE(desk.cluster.run_until([&] { return other.ready(); }, 30s));
    const auto notes = desk.notes("pad/1");
    CHECK((notes == Texts{"begin", "end", "other"} || notes == Texts{"other", "begin", "end"}));
  }
}

TEST_CASE("send: a delayed message is handled on time, and holds back no other") {
  Desk desk;
  REQUIRE(desk.cluster.send("client", "pad/1", Note{"late"}, {.after = 1min}));
  const auto due = desk.cluster.now() + 1min;
  REQUIRE(desk.cluster.send("client", "pad/1", Note{"now"}));
  desk.await_inboxes();
  desk.restart_all();
  CHECK(desk.notes("pad/1") == Texts{"now"});
  REQUIRE(desk.cluster.run_until([&] { return desk.world.call_ids.size() == 2; }, 2min));
  CHECK(desk.cluster.now() > due - 5ms);
  CHECK(desk.cluster.now() < due + 100ms);
  CHECK(desk.notes("pad/1") == Texts{"now", "late"});
}

TEST_CASE("send: a client's retry is not stored again, though the message has been handled") {
  for (std::uint64_t seed = 1; seed <= 3 * kSeeds; ++seed) {
    Desk desk({}, seed);
    REQUIRE(desk.cluster.send("client", "pad/1", Note{"first"}));
    const auto sent = desk.cluster.begin_send("client", "pad/1", Note{"second"}, {.timeout = 30s});
    desk.cluster.run_for(seed * 60us);
    desk.cluster.crash(std::string(1, "abc"[seed % 3]));
    REQUIRE(desk.cluster.run_until([&] { return sent.ready(); }, 30s));
    CHECK(sent.result().ok());
    desk.await_inboxes();
    CHECK(desk.notes("pad/1") == Texts{"first", "second"});
  }
}

TEST_CASE("send: ids, bodies and inboxes are limited") {
  Desk desk({.inbox_limit = 2});
  CHECK(desk.cluster.send("a", "", Note{}).error().code == ph::ErrorCode::invalid);
  CHECK(desk.cluster.send("a", "two words", Note{}).error().code == ph::ErrorCode::invalid);
  const Note large{std::string(ph::kMaxSentBody, 'x')};
  CHECK(desk.cluster.send("a", "book", large).error().message.ends_with("the limit is 1 MiB"));
  CHECK(desk.call("pad/1", Forward{"book", large.text}).error().message.ends_with("the limit is 1 MiB"));
  for (const auto* text : {"one", "two"}) REQUIRE(desk.cluster.send("client", "book", Note{text}));
  const auto began = desk.cluster.now();
  CHECK(desk.cluster.send("client", "book", Note{"three"}).error().message.ends_with("(inbox_limit is 2)"));
  CHECK(desk.cluster.now() - began < 10ms);
  CHECK(desk.cluster.waiting_messages().size() == 2);
}

}  // namespace testing_kit_send_test
