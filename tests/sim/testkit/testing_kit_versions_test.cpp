// The test kit runs two versions of one program: messages and states go to and fro between them.
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"

namespace testing_kit_versions_test {

namespace ph = processhub;
using namespace std::chrono_literals;
using ph::testing::Cluster;
using Names = std::vector<std::string>;

namespace {

// clang-format off
namespace v1 {
struct Add   { std::int64_t by = 0;    PROCESSHUB_FIELDS(by) };
struct Total { std::int64_t total = 0; PROCESSHUB_FIELDS(total) };
}  // namespace v1
namespace v2 {  // a field more in both
struct Add   { std::int64_t by = 0; std::string why{};              PROCESSHUB_FIELDS(by, why) };
struct Total { std::int64_t total = 0; std::vector<std::string> reasons{}; PROCESSHUB_FIELDS(total, reasons) };
}  // namespace v2
namespace v3 {  // against the rule: another type in the place of `total`
struct Total { std::string total = "0"; PROCESSHUB_FIELDS(total) };
}  // namespace v3
// clang-format on

template <class State, class Message>
class Counter : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Counter>& h) { h.template on<&Counter::add>(); }
  State& state() { return state_; }

 private:
  State add(const Message& m) {
    if constexpr (requires { state_.reasons; }) state_.reasons.push_back(m.why);
    if constexpr (requires { state_.total += m.by; })
      state_.total += m.by;
    else
      state_.total = std::to_string(std::stoll(state_.total) + m.by);
    return state_;
  }
  State state_{};
};

template <class State, class Message>
ph::WorkerTypes types_of() {
  return ph::WorkerTypes{}.add<Counter<State, Message>>("counter");
}
const ph::WorkerTypes types_of_1 = types_of<v1::Total, v1::Add>();
const ph::WorkerTypes types_of_2 = types_of<v2::Total, v2::Add>();
const ph::WorkerTypes types_of_3 = types_of<v3::Total, v1::Add>();

/// Two nodes, and the child c on a.
struct Two {
  Two() {
    cluster.add_nodes({"a", "b"});
    REQUIRE(cluster.settle());
    REQUIRE(cluster.ensure("a", {{.id = "c", .type = "counter"}}));
    move_to("a");
  }
  void move_to(const std::string& node) {
    REQUIRE(cluster.migrate("a", "c", node));
    REQUIRE(cluster.settle());
    REQUIRE(cluster.runs_on("c") == Names{node});
  }
  /// As an upgrade does it.
  void replace(const std::string& node, const ph::WorkerTypes& types) {
    REQUIRE(cluster.leave(node));
    cluster.restart(node, types);
    REQUIRE(cluster.settle());
  }
  Cluster cluster{{.types = types_of_1,
                   .config = ph::HubConfig::from_text("migration = hot_swap\n[hub]\nid = shop\n").value()}};
};

}  // namespace

TEST_CASE("two versions: calls go both ways, and a state keeps what the old class does not know") {
  Two two;
  REQUIRE(two.cluster.call<v1::Total>("b", "c", v1::Add{1}));
  two.replace("b", types_of_2);
  CHECK(two.cluster.call<v2::Total>("b", "c", v2::Add{2, "new to old"}).value().total == 3);
  two.move_to("b");
  CHECK(two.cluster.call<v1::Total>("a", "c", v1::Add{3}).value().total == 6);
  CHECK(two.cluster.call<v2::Total>("b", "c", v2::Add{4, "rent"}).value().reasons == Names{"", "rent"});
  two.move_to("a");
  CHECK(two.cluster.call<v1::Total>("a", "c", v1::Add{5}).value().total == 15);
  two.move_to("b");
  const auto total = two.cluster.call<v2::Total>("a", "c", v2::Add{0, "back"}).value();
  CHECK(total.total == 15);
  CHECK(total.reasons == Names{"", "rent", "back"});
}

TEST_CASE("a node with types of its own joins, and leaves with its child: the total is still there") {
  Two two;
  two.cluster.add_node("n", {}, types_of_2);
  REQUIRE(two.cluster.settle());
  two.move_to("n");
  REQUIRE(two.cluster.call<v2::Total>("n", "c", v2::Add{5, "x"}));
  REQUIRE(two.cluster.leave("n"));
  REQUIRE(two.cluster.settle());
  CHECK(two.cluster.call<v1::Total>("a", "c", v1::Add{0}).value().total == 5);
}

TEST_CASE("a state that cannot be read stays where it is") {
  Two two;
  REQUIRE(two.cluster.call<v1::Total>("b", "c", v1::Add{7}));
  two.replace("b", types_of_3);
  CHECK_FALSE(two.cluster.migrate("a", "c", "b"));
  two.cluster.run_for(10s);
  CHECK(two.cluster.runs_on("c") == Names{"a"});
  CHECK(two.cluster.call<v1::Total>("b", "c", v1::Add{0}).value().total == 7);
}

TEST_CASE("a state that cannot stay waits, and is there for the next node that can read it") {
  Two two;
  two.replace("b", types_of_3);
  REQUIRE(two.cluster.call<v1::Total>("b", "c", v1::Add{7}));
  REQUIRE(two.cluster.leave("a"));
  REQUIRE(two.cluster.settle());
  CHECK(two.cluster.runs_on("c") == Names{"b"});
  const auto refused = two.cluster.call<v1::Total>("b", "c", v1::Add{1});
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.find("its state cannot be read on this node") != std::string::npos);
  two.cluster.restart("a", types_of_1);
  REQUIRE(two.cluster.settle());
  two.move_to("a");
  CHECK(two.cluster.call<v1::Total>("b", "c", v1::Add{0}).value().total == 7);
}

TEST_CASE("a durable child that a new version cannot read runs again after the rollback") {
  Two two;
  REQUIRE(two.cluster.stop("a", {"c"}));
  REQUIRE(two.cluster.ensure("a", {{.id = "d", .type = "counter", .durable = true}}));
  REQUIRE(two.cluster.call<v1::Total>("a", "d", v1::Add{7}));
  REQUIRE(two.cluster.migrate("a", "d", "a"));
  two.replace("b", types_of_3);
  two.cluster.crash("a");
  two.cluster.run_for(10s);
  REQUIRE(two.cluster.runs_on("d").empty());
  two.cluster.restart("a", types_of_1);
  two.cluster.run_for(10s);
  two.replace("b", types_of_1);
  CHECK(two.cluster.call<v1::Total>("a", "d", v1::Add{0}).value().total == 7);
}

TEST_CASE("with replicas, too, a state that cannot stay waits for the next node that can read it") {
  Cluster cluster{{.types = types_of_1,
                   .config = ph::HubConfig::from_text("migration = hot_swap\nredundancy = replication\n"
                                                      "[redundancy]\nfactor = 2\nmodel = active_passive\n")
                                 .value()}};
  cluster.add_nodes({"a", "b"});
  REQUIRE(cluster.settle());
  Names children;
  for (int i = 0; i < 8; ++i) children.push_back("c" + std::to_string(i));  // some are active on a
  for (const auto& id : children) REQUIRE(cluster.ensure("a", {{.id = id, .type = "counter"}}));
  REQUIRE(cluster.settle());
  REQUIRE(cluster.leave("b"));
  cluster.restart("b", types_of_3);
  cluster.run_for(5s);  // it never settles: what b is to be active for stays on a
  for (const auto& id : children) REQUIRE(cluster.call<v1::Total>("a", id, v1::Add{7}));
  REQUIRE(cluster.leave("a"));
  REQUIRE(cluster.settle());
  cluster.restart("a", types_of_1);
  REQUIRE(cluster.settle());
  REQUIRE(cluster.leave("b"));
  REQUIRE(cluster.settle());
  for (const auto& id : children)
    CHECK_MESSAGE(cluster.call<v1::Total>("a", id, v1::Add{0}).value().total == 7, id);
}

}  // namespace testing_kit_versions_test
