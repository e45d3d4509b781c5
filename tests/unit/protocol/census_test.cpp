#include "core/protocol/hub/census.hpp"

#include <doctest/doctest.h>

#include "core/base/hash.hpp"
#include "core/protocol/hub/hub_core.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol::census_test {
namespace {

const NodeId kA = NodeId::of("a", 1);
const NodeId kB = NodeId::of("b", 2);

struct Nobody : Registry::Listener {
  void on_child_changed(Child&) override {}
};

TEST_CASE("children that no node runs, and that two run, are counted over the nodes that are up") {
  Nobody nobody;
  Registry registry(nobody);
  const auto add = [&](std::uint64_t number, const char* id) {
    SpecRecord spec;
    spec.uid = {kA, number};
    spec.spec = SharedSpec({.id = id, .type = "counter"});
    registry.add_spec(counted(std::move(spec)));
  };
  const auto list = [&](NodeId node, std::uint64_t number, InstanceState state, std::uint64_t version) {
    registry.put_row(node, {{kA, number}, version, 0, Role::active, state, 1}, version);
  };
  add(1, "once");
  add(2, "moves");
  add(3, "twice");
  add(4, "lost");
  list(kA, 1, InstanceState::running, 1);
  list(kA, 2, InstanceState::moving, 2);
  list(kB, 2, InstanceState::running, 1);
  list(kA, 3, InstanceState::running, 3);
  list(kB, 3, InstanceState::running, 2);
  const auto counted = [&](bool b_is_up, bool once) {
    return Census(registry, {}, {}, [&](NodeId node) { return node == kA || b_is_up; })
        .work(once)
        .value()
        .troubled;
  };
  const auto all = counted(true, true);
  CHECK(all.nowhere.count == 1);
  CHECK(all.nowhere.one == "lost");
  CHECK(all.twice.count == 1);
  CHECK(all.twice.one == "twice");
  CHECK(counted(false, true).twice.count == 0);  // b is another component's
  CHECK(counted(true, false).twice.count == 0);  // replicas are meant to
}

TEST_CASE("children whose worker type a node lacks are counted, unless they could not run there anyway") {
  Nobody nobody;
  Registry registry(nobody);
  const auto add = [&](std::uint64_t number, ChildSpec kind) {
    SpecRecord spec;
    spec.uid = {kA, number};
    spec.spec = SharedSpec(std::move(kind));
    registry.add_spec(counted(std::move(spec)));
  };
  add(1, {.id = "own", .type = "counter"});
  add(2, {.id = "of-others", .type = "mailer", .requires_role = "edge"});
  add(3, {.id = "of-b", .type = "mailer", .nodes = {"b"}});
  Identity own;
  own.self = kA;
  own.types = {{hash64("counter")}};
  const auto unmade = [&](const std::vector<std::string>& roles) {
    return Census(registry, own, roles, [](NodeId) { return true; }).work(true).value().troubled;
  };
  CHECK(unmade({}).unmade.count == 0);
  CHECK(unmade({"edge"}).unmade.one == "of-others");
  add(4, {.id = "x", .type = "mailer"});
  add(5, {.id = "y", .type = "mailer", .nodes = {"a", "b"}});
  CHECK(unmade({}).unmade.count == 2);
  CHECK(unmade({}).lacks == "mailer");
  own.types.reset();  // it can make all
  CHECK(unmade({}).unmade.count == 0);
}

TEST_CASE("a census takes a slice a turn, and who asks meanwhile gets the next one") {
  Nobody nobody;
  Registry registry(nobody);
  constexpr std::uint64_t kChildren = Census::kSlice + 1;
  for (std::uint64_t number = 1; number <= kChildren; ++number) {
    SpecRecord spec;
    spec.uid = {kA, number};
    spec.spec = SharedSpec({.id = std::to_string(number), .type = "counter"});
    registry.add_spec(counted(std::move(spec)));
  }
  const Identity own;
  const std::vector<std::string> roles;
  Census census(registry, own, roles, [](NodeId) { return true; });
  census.ask({});
  CHECK(!census.work(true));
  registry.remove_spec({kA, 1});
  census.ask({});
  census.ask({});
  const auto first = census.work(true).value();
  CHECK(first.queries.size() == 1);
  CHECK(first.troubled.nowhere.count == kChildren);
  CHECK(census.has_work());
  CHECK(!census.work(true));
  const auto second = census.work(true).value();
  CHECK(second.queries.size() == 2);
  CHECK(second.troubled.nowhere.count == kChildren - 1);
  CHECK(!census.has_work());
}

}  // namespace
}  // namespace processhub::protocol::census_test
