// Only an erase deletes stored state, in whatever way a worker or its parent ends.
#include <doctest/doctest.h>

#include <stdexcept>
#include <string>

#include "processhub/testing.hpp"

namespace testing_kit_erase_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

// clang-format off
struct Add { using ph_answer = int;  int by = 0;        PROCESSHUB_FIELDS(by) };
struct End { using ph_answer = void; std::string way{}; PROCESSHUB_FIELDS(way) };
// clang-format on

struct Safe : ph::Worker {
  static void handlers(ph::Handlers<Safe>& h) { h.on<&Safe::add>().on<&Safe::end>(); }
  int add(const Add& m) { return total += m.by; }
  void end(const End& m) {
    if (m.way == "throw") throw std::runtime_error("asked to");
    if (m.way == "finish") ctx().finish();
    if (m.way == "stop_self") ctx().stop_self();
    if (m.way == "erase_self") ctx().erase_self();
  }
  int& state() { return total; }
  int total = 0;
};

struct Safes : ph::testing::Cluster {
  Safes()
      : Cluster({.types = ph::WorkerTypes{}.add<Safe>("safe").add<Safe>("other").entity<Safe>(
                     "box", {.durable = true})}) {
    add_nodes({"a", "b"});
    REQUIRE(settle());
  }
  void fill(ph::ChildSpec spec) {
    spec.type = "safe";
    REQUIRE(start("a", {spec}));
    REQUIRE(call("a", spec.id, Add{5}).value() == 5);
  }
  int total(const std::string& id) { return call("b", id, Add{}).value(); }
  void restart_all() {
    for (const auto* node : {"a", "b"}) crash(node);
    for (const auto* node : {"a", "b"}) restart(node);
    REQUIRE(settle());
  }
};

}  // namespace

TEST_CASE(
    "erase: a stop of a durable child, an entity or an ancestor is refused, and an erase deletes them") {
  Safes safes;
  safes.fill({.id = "top"});
  safes.fill({.id = "sibling", .parent = "top"});
  safes.fill({.id = "kept", .parent = "top", .durable = true});
  REQUIRE(safes.call("a", "box/1", Add{5}));
  for (const auto* id : {"kept", "top", "box/1"}) {
    CAPTURE(id);
    const auto error = safes.stop("a", {id}).error();
    CHECK(error.code == ph::ErrorCode::refused);
    CHECK(error.message.contains("erase"));
  }
  for (const auto* id : {"top", "sibling", "kept", "box/1"}) CHECK(safes.total(id) == 5);
  CHECK(safes.stop("b", {"sibling"}));

  REQUIRE(safes.erase("b", {"top", "box/1"}));
  safes.restart_all();
  CHECK((safes.list("a").empty() && safes.stored_entities().empty()));
}

TEST_CASE("erase: a durable child that ends by itself is failed, and a restart has its state") {
  for (const std::string way : {"finish", "stop_self"}) {
    CAPTURE(way);
    Safes safes;
    safes.fill({.id = "kept", .restart = ph::Restart::transient, .durable = true});
    REQUIRE(safes.call("a", "kept", End{way}));
    safes.run_for(2min);
    CHECK(safes.lookup("b", "kept").value().failure.contains("erase_self()"));
    CHECK(safes.stats("a").worker_crashes + safes.stats("b").worker_crashes == 0);
    REQUIRE(safes.restart_child("b", "kept"));
    CHECK(safes.total("kept") == 5);
  }
}

TEST_CASE("erase: stop_self of a durable entity fails its call, and erase_self deletes its state") {
  Safes safes;
  REQUIRE(safes.call("a", "box/1", Add{5}));
  CHECK(safes.call("a", "box/1", End{"stop_self"}).error().message.contains("erase_self()"));
  CHECK(safes.total("box/1") == 5);
  REQUIRE(safes.call("a", "box/1", End{"erase_self"}));
  CHECK(safes.total("box/1") == 0);
}

TEST_CASE("erase: a durable child outlives a parent that ends by itself, except by erase_self") {
  for (const std::string way : {"throw", "finish", "stop_self", "erase_self"}) {
    CAPTURE(way);
    Safes safes;
    safes.fill({.id = "top", .restart = ph::Restart::temporary});
    safes.fill({.id = "middle", .parent = "top"});
    safes.fill({.id = "kept", .parent = "middle", .durable = true});
    safes.call("a", "top", End{way}).ignore();
    safes.run_for(1min);
    CHECK_FALSE(safes.lookup("b", "top"));
    safes.restart_all();
    if (way == "erase_self")
      CHECK_FALSE(safes.lookup("b", "kept"));
    else
      CHECK(safes.total("kept") == 5);
  }
}

TEST_CASE("ensure: it refuses a child that differs in its type, or in being durable") {
  Safes safes;
  safes.fill({.id = "plain"});
  for (const auto& spec : {ph::ChildSpec{.id = "plain", .type = "safe", .durable = true},
                           ph::ChildSpec{.id = "plain", .type = "other"}}) {
    const auto error = safes.ensure("b", {spec}).error();
    CHECK(error.code == ph::ErrorCode::invalid);
    CHECK(error.message.contains("stop that child first"));
  }
  CHECK(safes.ensure("b", {{.id = "plain", .type = "safe"}}));
  CHECK(safes.total("plain") == 5);
}

}  // namespace testing_kit_erase_test
