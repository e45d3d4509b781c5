// Durable children in the test kit: what was answered is there, whatever ends.
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_durable_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

struct Book {
  std::int64_t cents = 0;
  PROCESSHUB_FIELDS(cents)
};
struct Look {
  PROCESSHUB_FIELDS()
};
struct Fail {
  PROCESSHUB_FIELDS()
};
struct Later {
  std::int64_t cents = 0;
  std::int64_t seconds = 0;
  PROCESSHUB_FIELDS(cents, seconds)
};

struct Account : ph::Worker {
  static void handlers(ph::Handlers<Account>& h) {
    h.on<&Account::book>().on<&Account::look>().on<&Account::fail>().on<&Account::later>();
  }
  Book& state() { return total; }
  Book book(const Book& m) {
    total.cents += m.cents;
    return total;
  }
  Book look(const Look&) const { return total; }
  void fail(const Fail&) {
    total.cents = -1;
    throw std::runtime_error("told to fail");
  }
  void later(const Later& m) {
    ctx().remind("bonus", ctx().now() + std::chrono::seconds(m.seconds), Book{m.cents});
  }
  Book total;
};

ph::ChildSpec durable(const std::string& id) { return {.id = id, .type = "account", .durable = true}; }

struct World {
  explicit World(const std::vector<std::string>& names, std::uint64_t seed = 1)
      : cluster({.seed = seed, .types = ph::WorkerTypes{}.add<Account>("account")}) {
    cluster.add_nodes(names);
    REQUIRE(cluster.settle());
  }
  std::int64_t cents(const std::string& node, const std::string& id) {
    const auto total = cluster.call<Book>(node, id, Look{}, 20s);
    REQUIRE_MESSAGE(total.ok(), total.error().message);
    return total->cents;
  }
  ph::testing::Cluster cluster;
};

}  // namespace

TEST_CASE("durable: what was answered is there after all nodes have crashed") {
  World world({"a", "b"});
  auto& cluster = world.cluster;
  REQUIRE(cluster.ensure("a", {durable("ada")}));
  REQUIRE(cluster.call<Book>("b", "ada", Book{100}));
  cluster.crash("a");
  cluster.crash("b");
  cluster.restart("b");
  CHECK(world.cents("b", "ada") == 100);
  CHECK(cluster.check());
}

TEST_CASE("durable: a removed child never comes back") {
  World world({"a", "b"});
  auto& cluster = world.cluster;
  REQUIRE(cluster.ensure("a", {durable("ada"), durable("bob")}));
  REQUIRE(cluster.erase("b", {"ada"}));
  cluster.crash("a");
  cluster.crash("b");
  cluster.restart("a");
  CHECK(world.cents("a", "bob") == 0);
  CHECK(!cluster.lookup("a", "ada"));
}

TEST_CASE("durable: a call is answered once, though the node that handles it is lost again and again") {
  World world({"a", "b", "c"});
  auto& cluster = world.cluster;
  REQUIRE(cluster.ensure("a", {durable("ada")}));
  std::int64_t booked = 0;
  for (int round = 0; round < 10; ++round) {
    std::vector<ph::testing::Pending<Book>> calls;
    calls.reserve(20);
    for (int i = 0; i < 20; ++i) calls.push_back(cluster.begin_call<Book>("a", "ada", Book{1}, 30s));
    const auto on = cluster.runs_on("ada");
    if (!on.empty() && on[0] != "a") cluster.crash(on[0]);
    const auto all = [&] {
      return std::all_of(calls.begin(), calls.end(), [](const auto& call) { return call.ready(); });
    };
    REQUIRE(cluster.run_until(all, 40s));
    for (const auto& call : calls) REQUIRE_MESSAGE(call.result().ok(), call.result().error().message);
    booked += 20;
    if (!on.empty() && on[0] != "a") cluster.restart(on[0]);
    REQUIRE(cluster.settle());
    CHECK(world.cents("a", "ada") == booked);
  }
}

TEST_CASE("durable: a handler that throws undoes what it did, and nothing else") {
  World world({"a"});
  auto& cluster = world.cluster;
  REQUIRE(cluster.ensure("a", {durable("ada")}));
  const auto before = cluster.begin_call<Book>("a", "ada", Book{5});
  const auto bad = cluster.begin_call<void>("a", "ada", Fail{});
  const auto after = cluster.begin_call<Book>("a", "ada", Book{7});
  REQUIRE(cluster.run_until([&] { return before.ready() && bad.ready() && after.ready(); }, 10s));
  CHECK(before.result()->cents == 5);
  CHECK(bad.result().error().code == ph::ErrorCode::worker_crashed);
  CHECK(after.result()->cents == 12);
  CHECK(world.cents("a", "ada") == 12);
}

TEST_CASE("durable: a reminder comes once, also after all nodes were gone") {
  World world({"a"});
  auto& cluster = world.cluster;
  REQUIRE(cluster.ensure("a", {durable("ada")}));
  REQUIRE(cluster.call<void>("a", "ada", Later{30, 60}));
  cluster.run_for(30s);
  CHECK(world.cents("a", "ada") == 0);
  cluster.crash("a");
  cluster.run_for(60s);
  cluster.restart("a");
  REQUIRE(cluster.settle());
  cluster.run_for(1s);
  CHECK(world.cents("a", "ada") == 30);
  cluster.run_for(120s);
  CHECK(world.cents("a", "ada") == 30);
}

TEST_CASE("durable: others go on with the children of a node that alone does not reach the store") {
  World world({"a", "b", "c"});
  auto& cluster = world.cluster;
  REQUIRE(cluster.ensure("a", {durable("ada")}));
  REQUIRE(cluster.call<Book>("a", "ada", Book{1}));
  cluster.run_for(15s);  // the others have reached it for a while
  const auto lost = cluster.runs_on("ada").at(0);
  cluster.cut_store(lost);
  const auto call = cluster.begin_call<Book>(lost, "ada", Book{2}, 60s);
  REQUIRE(cluster.run_until([&] { return call.ready(); }, 30s));
  REQUIRE_MESSAGE(call.result().ok(), call.result().error().message);
  CHECK(call.result()->cents == 3);
  CHECK(cluster.runs_on("ada").at(0) != lost);
  cluster.heal();
  REQUIRE(cluster.settle());
  CHECK(cluster.runs_on("ada") == std::vector{lost});
  CHECK(world.cents("a", "ada") == 3);
}

TEST_CASE(
    "durable: while nobody reaches the store children stay, reads go on, and other calls say why they wait") {
  World world({"a", "b"});
  auto& cluster = world.cluster;
  REQUIRE(cluster.ensure("a", {durable("ada")}));
  REQUIRE(cluster.call<Book>("a", "ada", Book{1}));
  cluster.run_for(15s);
  const auto at = cluster.runs_on("ada");
  cluster.cut_store();
  cluster.run_for(20s);
  CHECK(world.cents("b", "ada") == 1);
  const auto call = cluster.call<Book>("b", "ada", Book{2}, 5s);
  REQUIRE(!call.ok());
  CHECK(call.error().code == ph::ErrorCode::timeout);
  CHECK(call.error().message.find("the store has not answered for") != std::string::npos);
  CHECK(cluster.runs_on("ada") == at);
  cluster.heal();
  REQUIRE(cluster.settle());
  CHECK(cluster.runs_on("ada") == at);
  CHECK(world.cents("a", "ada") == 3);  // it was handled, and only its answer was late
}

TEST_CASE("durable: the sides of a cut do not take a child from each other for ever") {
  World world({"a", "b"});
  auto& cluster = world.cluster;
  REQUIRE(cluster.ensure("a", {durable("ada")}));
  cluster.cut("a", "b");
  cluster.run_for(60s);
  const auto at = cluster.runs_on("ada");
  REQUIRE(at.size() == 1);
  const auto child = cluster.lookup(at[0], "ada").value();
  CHECK(child.active()->generation.epoch <= 3);
  CHECK(cluster.call<Book>(at[0], "ada", Book{1}).value().cents == 1);
}

TEST_CASE("durable: a start from its record writes nothing, unless on_start changes something") {
  World world({"a"});
  auto& cluster = world.cluster;
  REQUIRE(cluster.ensure("a", {durable("ada")}));
  REQUIRE(cluster.call<Book>("a", "ada", Book{1}));
  cluster.run_for(1s);
  cluster.crash("a");
  cluster.restart("a");
  REQUIRE(cluster.settle());
  cluster.cut_store();  // what waits for it would show
  CHECK(world.cents("a", "ada") == 1);
}

namespace {

struct Grow {
  std::int64_t bytes = 0;
  PROCESSHUB_FIELDS(bytes)
};

struct Notes : ph::Worker {
  static void handlers(ph::Handlers<Notes>& h) { h.on<&Notes::grow>(); }
  std::string& state() { return text; }
  std::int64_t grow(const Grow& m) {
    text += std::string(static_cast<std::size_t>(m.bytes), 'x');
    return static_cast<std::int64_t>(text.size());
  }
  std::string text;
};

}  // namespace

TEST_CASE("durable: a handler that makes the state too large has done nothing") {
  ph::HubConfig config;
  config.max_state = 10'000;
  ph::testing::Cluster cluster({.types = ph::WorkerTypes{}.add<Notes>("notes"), .config = config});
  cluster.add_nodes({"a"});
  REQUIRE(cluster.settle());
  REQUIRE(cluster.ensure("a", {{.id = "n", .type = "notes", .durable = true}}));
  CHECK(cluster.call<std::int64_t>("a", "n", Grow{9'000}).value() == 9'000);
  const auto refused = cluster.call<std::int64_t>("a", "n", Grow{2'000});
  REQUIRE(!refused.ok());
  CHECK(refused.error().code == ph::ErrorCode::invalid);
  CHECK(refused.error().message.find("max_state is 10000") != std::string::npos);
  CHECK(cluster.call<std::int64_t>("a", "n", Grow{500}, 20s).value() == 9'500);
}

TEST_CASE("durable: a large state is not written all the time, and all is written in the end") {
  ph::testing::Cluster cluster({.types = ph::WorkerTypes{}.add<Notes>("notes")});
  cluster.add_nodes({"a"});
  REQUIRE(cluster.settle());
  REQUIRE(cluster.ensure("a", {{.id = "n", .type = "notes", .durable = true}}));
  REQUIRE(cluster.call<std::int64_t>("a", "n", Grow{2'000'000}));
  const auto began = cluster.now();
  std::vector<ph::testing::Pending<std::int64_t>> calls;
  for (int i = 0; i < 10; ++i) {
    calls.push_back(cluster.begin_call<std::int64_t>("a", "n", Grow{1}));
    cluster.run_for(5ms);
  }
  REQUIRE(cluster.run_until([&] { return calls.back().ready(); }, 5s));
  CHECK(cluster.now() - began >= 100ms);  // ten times what it takes to write 2 MB down
  CHECK(calls.back().result().value() == 2'000'010);
}

namespace {

/// Keeps a sum where no record has it.
struct Forgetful : ph::Worker {
  static void handlers(ph::Handlers<Forgetful>& h) { h.on<&Forgetful::book>(); }
  Book& state() { return total; }
  Book book(const Book& m) {
    beside += m.cents;
    total.cents += m.cents;
    return {beside};
  }
  Book total;
  std::int64_t beside = 0;
};

std::int64_t second_answer(const std::string& type, bool rebuild) {
  const auto types = ph::WorkerTypes{}.add<Account>("account").add<Forgetful>("forgetful");
  ph::testing::Cluster cluster({.types = types, .rebuild_workers = rebuild});
  cluster.add_nodes({"a"});
  REQUIRE(cluster.settle());
  REQUIRE(cluster.ensure("a", {{.id = "ada", .type = type, .durable = true}}));
  REQUIRE(cluster.call<Book>("a", "ada", Book{1}));
  const auto answer = cluster.call<Book>("a", "ada", Book{1}, 20s);
  REQUIRE_MESSAGE(answer.ok(), answer.error().message);
  return answer->cents;
}

}  // namespace

TEST_CASE("durable: a worker that is made anew after each turn shows what is missing in its state") {
  CHECK(second_answer("account", true) == 2);
  CHECK(second_answer("forgetful", false) == 2);
  CHECK(second_answer("forgetful", true) == 1);
}

}  // namespace testing_kit_durable_test
