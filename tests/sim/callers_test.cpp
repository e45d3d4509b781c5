// A handler sees who has sent its message, on every path, and a client cannot choose it.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "core/config/rights_text.hpp"
#include "processhub/testing.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace callers_test {

namespace ph = processhub;
using namespace std::chrono_literals;
using Kind = ph::CallerInfo::Kind;
using Names = std::vector<std::string>;

// clang-format off
struct Who   { PROCESSHUB_FIELDS() };
struct Note  { PROCESSHUB_FIELDS() };
struct Notes { PROCESSHUB_FIELDS() };
struct Later { std::chrono::milliseconds after{}; PROCESSHUB_FIELDS(after) };
struct Relay { std::string to{}; PROCESSHUB_FIELDS(to) };
// clang-format on

struct Desk : ph::Worker {
  static void handlers(ph::Handlers<Desk>& h) {
    h.on<&Desk::who>().on<&Desk::note>().on<&Desk::notes>().on<&Desk::later>().on<&Desk::relay>();
  }
  Names& state() { return seen; }
  std::string who(const Who& /*m*/) const {
    const auto caller = ctx().caller();
    return !caller ? "nobody" : (caller.kind == Kind::key ? "key " : "token ") + caller.name + caller.user;
  }
  void note(const Note& /*m*/) { seen.push_back(who({})); }
  Names notes(const Notes& /*m*/) const { return seen; }
  ph::Task<std::string> later(const Later& m) {
    co_await ctx().sleep(m.after);
    seen.push_back(who({}));
    co_return seen.back();
  }
  ph::Task<Names> relay(const Relay& m) {
    const auto other = co_await ctx().call<std::string>(m.to, Who{});
    co_return Names{other.value(), who({})};
  }
  Names seen{};
};

struct Office {
  explicit Office(bool hosted = false) {
    cluster.add_nodes({"a", "b", "c"});
    REQUIRE(cluster.settle());
    REQUIRE(cluster.start("a", {{.id = "child", .type = "desk", .hosted = hosted}}));
  }
  void become(const std::string& user) { cluster.set_caller({Kind::token, "web/", user}); }

  ph::testing::Cluster cluster{
      {.types = ph::WorkerTypes().entity<Desk>("desk", {.durable = true, .reentrant = true})}};
};

TEST_CASE("callers: calls and casts have their caller through each node, and it is not passed on") {
  Office office;
  auto& cluster = office.cluster;
  for (const std::string id : {"child", "desk/1"}) {
    CAPTURE(id);
    for (const std::string node : {"a", "b", "c"}) {
      office.become(node);
      CHECK(*cluster.call<std::string>(node, id, Who{}) == "token web/" + node);
      REQUIRE(cluster.cast(node, id, Note{}));
      CHECK(cluster.call<Names>(node, id, Notes{})->back() == "token web/" + node);
      CHECK(*cluster.call<Names>(node, id, Relay{"desk/2"}) == Names{"nobody", "token web/" + node});
      cluster.set_caller({});
      CHECK(*cluster.call<std::string>(node, id, Who{}) == "nobody");
    }
  }
}

TEST_CASE("callers: handlers that overlap keep their own") {
  for (const bool hosted : {false, true}) {
    Office office(hosted);
    auto& cluster = office.cluster;
    for (const std::string id : {"child", "desk/1"}) {
      CAPTURE(id);
      office.become("ada");
      const auto slow = cluster.begin_call<std::string>("a", id, Later{2s});
      office.become("bob");
      REQUIRE(cluster.cast("a", id, Later{1s}));
      cluster.set_caller({});
      CHECK(*cluster.call<std::string>("a", id, Later{500ms}) == "nobody");
      REQUIRE(cluster.run_until([&] { return slow.ready(); }, 5s));
      CHECK(*cluster.call<Names>("a", id, Notes{}) == Names{"nobody", "token web/bob", "token web/ada"});
    }
  }
}

TEST_CASE("callers: a sent message keeps its caller through a restart of all nodes") {
  Office office;
  auto& cluster = office.cluster;
  office.become("ada");
  REQUIRE(cluster.send("a", "desk/1", Note{}, {.after = 1min}));
  cluster.set_caller({});
  for (const auto* node : {"a", "b", "c"}) cluster.crash(node);
  for (const auto* node : {"a", "b", "c"}) cluster.restart(node);
  cluster.run_for(2min);
  CHECK(*cluster.call<Names>("b", "desk/1", Notes{}) == Names{"token web/ada"});
}

TEST_CASE("callers: two users do not share an idempotency key") {
  Office office;
  for (const std::string user : {"ada", "bob", "ada"}) {
    office.become(user);
    CHECK(*office.cluster.call<std::string>("a", "desk/1", Later{}, {.idempotency_key = "k"}) ==
          "token web/" + user);
  }
  CHECK(office.cluster.call<Names>("a", "desk/1", Notes{})->size() == 2);
}

TEST_CASE("callers: a client is known by its key while the child moves, whatever it says of itself") {
  using namespace processhub::sim;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    SimCluster cluster(
        {.seed = seed,
         .classes = std::make_shared<UserClasses>(UserClasses{ph::WorkerTypes().add<Desk>("desk")})});
    for (const auto* name : {"a", "b", "c"}) cluster.add_node(name, {"a", "b", "c"});
    const auto rights = ph::config::read_rights({.rights = "call", .messages = "who"}).value();
    cluster.add_client("app", {"a"}, seed % 2 == 0);
    cluster.add_client("unnamed", {"a"}, seed % 2 == 0);
    cluster.network().set_principal(cluster.network().host("app"),
                                    std::make_shared<const ph::Principal>(ph::Principal{"app", "", rights}));
    cluster.run_for(3s);
    cluster.start("a", {{.id = "x", .type = "desk"}}, {});
    cluster.run_for(1s);
    std::vector<std::pair<const Operation*, std::string>> calls;
    for (int round = 0; round < 300; ++round) {
      if (round % 100 == 50) cluster.migrate("a", "x", std::string(1, static_cast<char>('a' + round / 100)));
      cluster.caller = round % 3 == 0 ? ph::counted(ph::CallerInfo{Kind::token, "forged", "root"}) : nullptr;
      calls.emplace_back(&cluster.call("app", "x", "who", ph::encode(Who{}), 5s, round % 7 == 0), "key app");
      calls.emplace_back(&cluster.call("unnamed", "x", "who", ph::encode(Who{}), 5s), "nobody");
      cluster.run_for(1ms);
    }
    const auto& other = cluster.call("app", "x", "notes", ph::encode(Notes{}), 5s);
    cluster.run_for(6s);
    for (const auto& [call, expected] : calls) {
      const auto number = call->number;
      CAPTURE(number);
      REQUIRE(call->ok());
      REQUIRE(*ph::decode<std::string>(call->answer) == expected);
    }
    CHECK(other.error.value().code == ph::ErrorCode::refused);
  }
}

}  // namespace callers_test
