// Saves that the database rejects, or that are too large: only their cause fails.
#include "tests/sim/store_load_site.hpp"

namespace store_rejections_test {

using namespace store_load_test;

namespace {

/// Its saves take so long that the messages of one moment share the next save. Pages above 100 bytes are
/// rejected, and those above 4,096 exceed max_state.
struct SharedSave : Site {
  explicit SharedSave(std::string receiver = tally(0), bool hosted = false)
      : Site({.max_state = 4'096}), id(std::move(receiver)) {
    reject_pages_above(100);
    if (id == "child")
      REQUIRE(
          await(&cluster.start("a", {{.id = id, .type = "tally", .durable = true, .hosted = hosted}}))->ok());
    await(call("add", Add{}, "first"));
    cluster.faults().store.write_cost = 20ms;
  }
  template <class Message>
  const Operation* call(const char* name, const Message& message, const std::string& key = {}) {
    return &cluster.call("a", id, name, encode(message), 10s, false, {},
                         key.empty() ? nullptr : make_key(key));
  }
  /// Adds 1.
  void begin_save() {
    call("add", Add{});
    cluster.run_for(5ms);
  }
  /// One letter for each call: o for ok, i for the cause of a failed save, and ? for any other error.
  std::string outcomes(const Calls& calls) {
    std::string letters;
    for (const auto* one : calls)
      letters += await(one)->ok() ? 'o' : one->error->message.starts_with("nothing was done") ? 'i' : '?';
    return letters;
  }

  const std::string id;
};

}  // namespace

TEST_CASE("a save that the database rejects fails its own calls, and the entity goes on") {
  Site site;
  site.reject_pages_above(100);
  for (const int number : {0, 1}) {
    if (number == 1) REQUIRE(site.await(site.add(number))->ok());
    const auto* neighbour = site.add(2);
    const auto* large = site.add(number, 2s, 500);
    site.await(neighbour);
    const auto* behind = site.add(number, 2s, 50);
    CHECK(site.await(large)->error.value().message ==
          "nothing was done: the database rejects its save; zmq-monitor doctor says why");
    CHECK((site.await(behind)->ok() && neighbour->ok()));
    CHECK(site.count_of(tally(number)) == number + 1);
  }
}

TEST_CASE("of the casts that share a failed save, only its cause is dropped") {
  for (const std::uint32_t too_large : {500, 5'000}) {
    Site site({.max_state = 4'096});
    site.reject_pages_above(100);
    site.await(site.add(0));
    for (const std::uint32_t bytes : {0U, 0U, too_large, 0U, 0U})
      site.cluster.cast("a", tally(0), "add", encode(Add{bytes}));
    site.cluster.run_for(2s);
    CHECK(site.count_of(tally(0)) == 5);
  }
}

TEST_CASE("of the calls that share a failed save, only its cause fails, and the others count once") {
  for (const auto& [id, hosted] : {std::pair(tally(0), false), {"child", false}, {"child", true}})
    for (const std::uint32_t too_large : {500, 5'000})
      for (const bool has_keys : {false, true}) {
        SharedSave site(id, hosted);
        site.begin_save();
        const auto call_all = [&] {
          Calls calls;
          for (const std::uint32_t bytes : {0U, 0U, too_large, 0U, too_large, 0U})
            calls.push_back(site.call("add", Add{bytes}, has_keys ? std::to_string(calls.size()) : ""));
          return calls;
        };
        CHECK(site.outcomes(call_all()) == "ooioio");
        if (has_keys) CHECK(site.outcomes(call_all()) == "ooioio");
        CHECK(site.count_of(site.id) == 6);
      }
}

TEST_CASE("a call does not fail for the cast, sent message or coroutine that shares its failed save") {
  for (const std::string_view cause : {"cast", "sent message", "first half", "second half"}) {
    CAPTURE(cause);
    SharedSave site;
    if (cause == "second half") {
      site.call("add_slowly", AddSlowly{0, 500});
      site.cluster.run_for(190ms);
    }
    if (cause == "sent message") site.send(0, 500);
    site.begin_save();
    if (cause == "cast") site.cluster.cast("a", site.id, "add", encode(Add{500}));
    if (cause == "first half") site.call("add_slowly", AddSlowly{500, 0});
    CHECK(site.outcomes({site.call("add", Add{})}) == "o");
    CHECK(site.count_of(site.id) == (cause == "second half" ? 4 : 3));
  }
}

TEST_CASE("a coroutine, a transaction and a const handler that share a failed save take effect once") {
  SharedSave site;
  site.begin_save();
  CHECK(site.outcomes({site.call("pay", Pay{}), site.call("add", Add{500}),
                       site.call("add_slowly", AddSlowly{}), site.call("forward", Forward{tally(1)})}) ==
        "oioo");
  site.cluster.run_for(2s);
  CHECK(site.count_of(site.id) == 5);
  CHECK(site.count_of(tally(1)) == 1);
}

TEST_CASE("a call that is handled again does not share its save with a later cause") {
  SharedSave site;
  site.begin_save();
  Calls calls{site.call("add", Add{500}), site.call("forward", Forward{tally(1)})};
  site.cluster.run_for(25ms);
  calls.push_back(site.call("add", Add{500}));
  CHECK(site.outcomes(calls) == "ioi");
}

TEST_CASE("a reentrant coroutine that is saved half done is not run again for a later failed save") {
  SharedSave site("child");
  site.begin_save();
  CHECK(site.outcomes({site.call("add_slowly", AddSlowly{}), site.call("add", Add{500})}) == "?i");
  CHECK(site.count_of(site.id) == 3);
}

TEST_CASE("calls that share failed saves count once although answers are lost and requests arrive again") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    SharedSave site(seed % 2 == 0 ? "child" : tally(0));
    site.cluster.add_node("b", {"a"});
    site.cluster.run_for(3s);
    site.cluster.faults().store = {.loss = 0.05, .repeat = 0.2, .late_copy = 0.3, .write_cost = 5ms};
    Rng rng(seed);
    std::string expected;
    const auto calls = site.offer(200, 1, [&](int number) {
      expected += rng.chance(0.05) ? 'i' : 'o';
      return &site.cluster.call(rng.chance(0.5) ? "a" : "b", site.id, "add",
                                encode(Add{expected.back() == 'i' ? 500U : 0U}), 1min, false, {},
                                rng.chance(0.3) ? make_key(std::to_string(number)) : nullptr);
    });
    CHECK(site.outcomes(calls) == expected);
    site.cluster.run_for(15s);
    CHECK(site.count_of(site.id) == 1 + good(calls));
  }
}

TEST_CASE("of the reminders that share a failed save, only its cause becomes a dead letter") {
  for (const std::uint32_t too_large : {500, 5'000}) {
    Site site({.max_state = 4'096});
    site.reject_pages_above(100);
    site.await(&site.cluster.call("a", tally(0), "later", encode(Later{{0, 0, too_large, 0}}), 1s));
    site.cluster.run_for(2min);
    CHECK(site.count_of(tally(0)) == 3);
  }
}

TEST_CASE("a call that starts a workflow whose first save is rejected ends with invalid") {
  Site site;
  site.cluster.store()->rejects = [](const store::Request& request) {
    const auto* commit = std::get_if<store::Commit>(&request);
    return commit != nullptr && commit->changes->view && !commit->changes->view->json.empty();
  };
  const auto* call = site.await(&site.cluster.call("a", "errand/1", "get", encode(Get{}), 5s));
  CHECK(call->error.value().code == ErrorCode::invalid);
}

TEST_CASE("rejected values do not count towards a child's max_restarts") {
  Site site;
  site.reject_pages_above(100);
  REQUIRE(site.await(&site.cluster.start("a", {{.id = "child", .type = "tally", .durable = true}}))->ok());
  for (int round = 0; round < 10; ++round) {
    site.cluster.cast("a", "child", "add", encode(Add{}));
    const auto* call = site.await(&site.cluster.call("a", "child", "add", encode(Add{500}), 2s));
    CHECK(call->error.value().code == ErrorCode::invalid);
  }
  CHECK(site.count_of("child") == 10);
}

TEST_CASE("saves that calls and casts make too large do not count towards a child's max_restarts") {
  for (const std::string_view way : {"burst", "casts", "one by one", "second half"}) {
    CAPTURE(way);
    SharedSave site("child");
    site.begin_save();
    for (int round = 0; round < 10; ++round) {
      if (way == "casts")
        site.cluster.cast("a", site.id, "add", encode(Add{5'000}));
      else if (way == "second half")
        site.await(site.call("add_slowly", AddSlowly{0, 5'000}));
      else if (const auto* call = site.call("add", Add{5'000}); way == "one by one")
        site.await(call);
    }
    CHECK(site.outcomes({site.call("add", Add{})}) == "o");
  }
}

TEST_CASE("a sent message whose save the database rejects becomes a dead letter, and the later ones arrive") {
  Site site;
  site.reject_pages_above(100);
  for (const std::uint32_t bytes : {0, 500, 0}) site.send(0, bytes);
  site.cluster.run_for(1min);
  CHECK(site.count_of(tally(0)) == 2);
  CHECK(site.has_logged("the database has rejected a save of 'tally/0': a constraint"));
}

}  // namespace store_rejections_test
