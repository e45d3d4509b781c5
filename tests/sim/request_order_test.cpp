// Requests for one child take effect in their order, and the timeout of a stop names its wait.
#include "tests/sim/promises/probe_cluster.hpp"

namespace request_order_test {

using namespace probe_cluster;
using protocol::event::Select;

const ChildSpec kX{.id = "x", .type = "probe"};

TEST_CASE("request order: an edit and a move that are queued behind a start find its child") {
  ProbeCluster lab;
  auto& cluster = lab.cluster;
  const auto& lock = cluster.lock("a", "test");
  REQUIRE(lab.outcome(lock) == "ok");
  const auto& start = cluster.start("a", {kX});
  const auto& edit = cluster.metadata("a", "x", {{"k", "v"}});
  const auto& move = cluster.migrate("a", "x", "c");
  cluster.unlock("a", lock.lock);
  for (const auto* operation : {&start, &edit, &move}) CHECK(lab.outcome(*operation) == "ok");
  CHECK(lab.runs_on("x") == Names{"c"});
}

TEST_CASE("request order: no request overtakes a start that waits for a stop") {
  for (const auto select : {Select::ids, Select::prefix}) {
    ProbeCluster lab;
    auto& cluster = lab.cluster;
    lab.start(kX);
    lab.start({.id = "below", .type = "probe", .parent = "x"});
    const auto& lock = cluster.lock("a", "test");
    REQUIRE(lab.outcome(lock) == "ok");
    const auto& stop = cluster.stop("a", Select::ids, {"x"});
    const auto& start = cluster.start("a", {kX, {.id = "y", .type = "probe"}});
    const auto& edit = cluster.metadata("a", "x", {{"k", "v"}});
    const auto& stop_y = cluster.stop("a", select, {"y"});
    cluster.unlock("a", lock.lock);
    for (const auto* operation : {&stop, &start, &edit, &stop_y}) REQUIRE(lab.outcome(*operation) == "ok");
    cluster.run_for(1s);
    CHECK_FALSE(start.started.children.at(0).error);
    CHECK(stop_y.stopped.ids() == Names{"y"});
    CHECK(lab.runs_on("y").empty());
    CHECK(cluster.node("b").registry().at("x")->changes->metadata == Metadata{{"k", "v"}});
  }
}

TEST_CASE("request order: the timeout of a stop names what each child waited for") {
  ProbeCluster lab;
  auto& cluster = lab.cluster;
  lab.start(kX);
  lab.start({.id = "below", .type = "probe", .parent = "x"});
  REQUIRE(lab.outcome(cluster.migrate("a", "below", "c")) == "ok");
  cluster.pause("c");
  const auto& stop = cluster.stop("a", Select::ids, {"x"}, {.timeout = 300ms});
  REQUIRE(lab.outcome(stop) == "ok");
  REQUIRE(stop.stopped.children.size() == 2);
  CHECK(stop.stopped.children[0].error->message ==
        "'x' did not stop in time: it waited for its descendants to stop");
  CHECK(stop.stopped.children[1].error->message ==
        "'below' did not stop in time: it waited for its worker to end (c)");
}

TEST_CASE("promises: a call to a failed durable child waits for its timeout") {
  ProbeCluster lab({.config = {.max_restarts = 0}});
  lab.start({.id = "x", .durable = true});
  lab.cast("a", "x", "throw");
  lab.cluster.run_for(2s);
  const auto& call = lab.call("a", "x", Read{}, 3s);
  CHECK(lab.outcome(call) == "stopped");
  CHECK(call.completed - call.issued > 2s);
}

}  // namespace request_order_test
