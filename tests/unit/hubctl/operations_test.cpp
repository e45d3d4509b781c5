#include "tools/hubctl/verbs/operations.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "tools/hubctl/verbs/verbs.hpp"

namespace operations_test {

using namespace processhub::hubctl;

namespace {

NodeLook node(const std::string& name, const std::string& digest) {
  NodeLook look;
  look.name = name;
  look.state = "up";
  look.answers = {Json{{"joined", true}, {"partitioned", false}, {"digest", digest}},
                  Json{{"agreed", true}, {"settled", true}, {"moves", Json::array()}}};
  return look;
}

ClusterLook two() { return {{node("a", "1"), node("b", "1")}, {}}; }

bool says(const ClusterLook& look, const std::string& text) {
  return unstable_because(look).find(text) != std::string::npos;
}

}  // namespace

TEST_CASE("operations: a cluster is stable when all agree and nothing moves, and else it is said why") {
  CHECK(unstable_because(two()).empty());
  auto look = two();
  look.nodes[1].error = "no answer in time";
  CHECK(says(look, "b does not answer"));
  look.nodes[1].state = "down";  // who is gone is not waited for
  CHECK(unstable_because(look).empty());
  look = two();
  look.nodes[1].answers[0]["digest"] = "2";
  CHECK(says(look, "the registry of b differs"));
  look = two();
  look.nodes[0].answers[1]["moves"] = Json::array({Json::object()});
  CHECK(says(look, "moving to or from"));
  look = two();
  look.nodes[0].answers[1]["agreed"] = false;
  CHECK(says(look, "agree"));
  look = two();
  look.nodes[0].answers[1]["votes"] = true;
  CHECK(says(look, "a is waiting for a vote"));
  look = two();
  look.nodes[0].answers[0]["joined"] = false;
  CHECK(says(look, "not joined"));
}

TEST_CASE("operations: moves of the same time are summed, and each child is listed once, by who knows more") {
  const auto moving = [](const std::string& name, std::uint64_t done, std::uint64_t waiting,
                         std::uint64_t took, std::uint64_t rest) {
    auto look = node(name, "1");
    look.answers = {Json{{"done", done},
                         {"under_way", waiting / 10},
                         {"waiting", waiting},
                         {"took_ms", took},
                         {"rest_ms", rest},
                         {"moves", Json::array()}}};
    return look;
  };
  const auto total = [](const ClusterLook& look) { return sum_of_moves(look).at("total"); };
  // b was done before a began, c began with it.
  ClusterLook look{{moving("a", 5, 100, 900, 0), moving("b", 40, 0, 200, 1000), moving("c", 7, 0, 300, 500)},
                   {}};
  CHECK(total(look) == Json{{"done", 12}, {"under_way", 10}, {"waiting", 100}});
  look.nodes[0] = moving("a", 0, 0, 0, 0);
  CHECK(total(look) == Json{{"done", 7}, {"under_way", 0}, {"waiting", 0}});
  look.nodes[2].error = "no answer in time";
  CHECK(total(look).at("done") == 40);
  CHECK(sum_of_moves(look).at("nodes")[2] == Json{{"node", "c"}, {"error", "no answer in time"}});

  const auto move = [](const std::string& id, const std::string& phase) {
    return Json{{"id", id}, {"from", "b"}, {"to", "a"}, {"phase", phase}, {"age_ms", 1}};
  };
  look = {{moving("a", 0, 0, 0, 0), moving("b", 0, 0, 0, 0)}, {}};
  look.nodes[0].answers[0]["moves"] = {move("x", "asked"), move("y", "building"), move("z", "asked")};
  look.nodes[1].answers[0]["moves"] = {move("x", "saving"), move("y", "sending")};
  CHECK(sum_of_moves(look).at("moves") ==
        Json{move("x", "saving"), move("y", "building"), move("z", "asked")});
}

TEST_CASE("operations: verbs that can do harm ask, and can be told not to") {
  std::vector<std::string> asking;
  for (const auto& verb : verbs()) {
    const auto& options = verb.rule.options;
    const bool yes =
        std::any_of(options.begin(), options.end(), [](const OptionRule& o) { return o.name == "yes"; });
    CHECK(yes == (verb.asks != nullptr));
    if (yes) asking.push_back(verb.rule.name);
  }
  std::sort(asking.begin(), asking.end());
  CHECK(asking == std::vector<std::string>{"apply", "drain", "erase", "freeze", "join", "lock", "messages",
                                           "reset", "reset-cluster-size", "restart", "stop"});
}

TEST_CASE("operations: stop asks for what a prefix or a tag names, not for ids") {
  const auto harms = [](std::vector<std::string> arguments) {
    const auto parsed = parse_command_line(std::move(arguments), verb_rules());
    REQUIRE(parsed.ok());
    return verb_named("stop").harms(*parsed->command);
  };
  CHECK_FALSE(harms({"stop", "a", "b"}));
  CHECK(harms({"stop", "--prefix", "a"}));
  CHECK(harms({"stop", "--tag", "a"}));
}

TEST_CASE("operations: whoever has the wrong token is told which locks users hold") {
  const auto locked = [](const std::string& name, const Json& locks) {
    NodeLook look;
    look.name = name;
    look.answers.push_back({{"locks", locks}});
    return look;
  };
  const Json user{{"holder", "user"}, {"reason", "backup"}, {"token", 3}};
  const Json own{{"holder", "joining"}, {"reason", "joins"}, {"token", 1}};
  ClusterLook look{{locked("a", Json::array({own})), locked("b", Json::array())}, {}};
  CHECK(held_locks(look).empty());
  look.nodes.push_back(locked("c", Json::array({own, user})));
  look.nodes.push_back(locked("d", Json::array({user})));
  CHECK(held_locks(look) == "3 on c (backup), 3 on d (backup)");
}

}  // namespace operations_test
