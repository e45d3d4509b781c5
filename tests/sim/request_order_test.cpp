// Requests for one child take effect in their order, and the timeout of a stop names its wait.
#include "tests/sim/promises/probe_cluster.hpp"

namespace request_order_test {

using namespace probe_cluster;
using protocol::event::Select;

const ChildSpec kX{.id = "x", .type = "probe"};

/// A stop of x then waits for node c.
void start_with_paused_descendant(ProbeCluster& lab) {
  lab.start(kX);
  lab.start({.id = "below", .type = "probe", .parent = "x"});
  REQUIRE(lab.outcome(lab.cluster.migrate("a", "below", "c")) == "ok");
  lab.cluster.pause("c");
}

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

TEST_CASE("request order: a later stop ends an earlier ensure and move, which leave the next child alone") {
  ProbeCluster lab;
  auto& cluster = lab.cluster;
  const auto& lock = cluster.lock("a", "test");
  REQUIRE(lab.outcome(lock) == "ok");
  cluster.start("a", {kX});
  const auto& ensure = cluster.start("a", {kX}, {.ensure = true});
  const auto& move = cluster.migrate("a", "x", "c");
  cluster.stop("a", Select::ids, {"x"});
  std::size_t instances = 0;
  SUBCASE("nothing follows") {}
  SUBCASE("another start follows") { cluster.start("a", {kX}), ++instances; }
  cluster.unlock("a", lock.lock);
  CHECK(lab.outcome(move) == "stopped");
  REQUIRE(lab.outcome(ensure) == "ok");
  CHECK(ensure.started.children.at(0).error->code == ErrorCode::stopped);
  cluster.run_for(2s);
  CHECK(lab.runs_on("x").size() == instances);
}

TEST_CASE("request order: a waiting stop by prefix holds up only the starts that it would select") {
  ProbeCluster lab;
  auto& cluster = lab.cluster;
  start_with_paused_descendant(lab);
  cluster.stop("a", Select::ids, {"x"});
  cluster.start("a", {kX});
  cluster.stop("a", Select::prefix, {"x"});
  cluster.start("a", {{.id = "x2", .type = "probe"}, {.id = "y", .type = "probe"}});
  cluster.start("a", {{.id = "z", .type = "probe"}});
  cluster.run_for(100ms);
  CHECK(cluster.node("a").registry().contains("z"));
  CHECK_FALSE(cluster.node("a").registry().contains("x2"));
  cluster.resume("c");
  cluster.run_for(3s);
  CHECK(lab.runs_on("x").empty());
  CHECK(lab.runs_on("x2").size() == 1);
}

TEST_CASE("request order: generated requests end in time, and the last start or stop of a child decides") {
  const std::map<std::string, std::string> parents{{"g", ""}, {"p", "g"}, {"q", "p"}, {"y", "z"}, {"z", ""}};
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    ProbeCluster lab;
    auto& cluster = lab.cluster;
    const auto spec_of = [](const auto& one) {
      return ChildSpec{.id = one.first, .type = "probe", .parent = one.second};
    };
    const auto draw = [&] {
      return std::next(parents.begin(), static_cast<std::ptrdiff_t>(rng.below(parents.size())));
    };
    for (const char* id : {"g", "p", "z", "y"}) lab.start(spec_of(*parents.find(id)));
    const auto& lock = cluster.lock("a", "test");
    REQUIRE(lab.outcome(lock) == "ok");
    std::vector<const Operation*> all;
    std::map<std::string, bool> runs{{"g", true}, {"z", true}};  // of the children without a parent
    for (int step = 0; step < 8; ++step) {
      const auto first = draw();
      const auto second = draw();
      const auto kind = rng.below(4);
      if (kind == 3) all.push_back(&cluster.migrate("a", first->first, "b"));
      if (kind == 3 || first == second) continue;
      all.push_back(kind == 0
                        ? &cluster.stop("a", Select::ids, {first->first, second->first})
                        : &cluster.start("a", {spec_of(*first), spec_of(*second)}, {.ensure = kind == 1}));
      for (const auto& one : {first, second})
        if (one->second.empty()) runs[one->first] = kind != 0;
    }
    cluster.unlock("a", lock.lock);
    cluster.run_for(3s);
    CHECK(std::ranges::all_of(all, &Operation::done));
    for (const auto& [id, wanted] : runs) CHECK(lab.runs_on(id).size() == (wanted ? 1 : 0));
  }
}

TEST_CASE("request order: the timeout of a stop names what each child waited for") {
  ProbeCluster lab;
  auto& cluster = lab.cluster;
  start_with_paused_descendant(lab);
  const auto& stop = cluster.stop("a", Select::ids, {"x"}, {.timeout = 300ms});
  REQUIRE(lab.outcome(stop) == "ok");
  REQUIRE(stop.stopped.children.size() == 2);
  CHECK(stop.stopped.children[0].error->message ==
        "'x' did not stop in time: it waited for its descendants to stop");
  CHECK(stop.stopped.children[1].error->message ==
        "'below' did not stop in time: it waited for its worker to end (c)");
}

TEST_CASE("promises: a call to a failed durable child ends at once") {
  ProbeCluster lab({.config = {.max_restarts = 0}});
  lab.start({.id = "x", .durable = true});
  lab.cast("a", "x", "throw");
  lab.cluster.run_for(2s);
  const auto& call = lab.call("a", "x", Read{}, 3s);
  CHECK(lab.outcome(call) == "stopped");
  CHECK(call.completed - call.issued < 100ms);
}

}  // namespace request_order_test
