// How the users' events leave the event queue of a core without a network.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "core/protocol/hub/event_budget.hpp"
#include "core/protocol/hub/hub_core.hpp"
#include "strategies/builtin.hpp"

namespace processhub::protocol::commands_test {
namespace {

using namespace std::chrono_literals;
using Names = std::vector<std::string>;

struct Node {
  Node() {
    core.start(now, fx);
    settle();
  }
  Identity identity() {
    Identity own{NodeId::of("alone", 1), "", "", 1};
    own.event_room = [this] { return room; };
    return own;
  }
  void submit(auto request) { core.step(now, event::submitted(1, std::move(request)), fx); }
  void dispatch(std::string name, int priority = 0, std::size_t bytes = 0) {
    submit(request::Dispatch{std::move(name), Bytes(bytes, 'x'), Scope::local, priority});
  }
  bool turn() {
    now += 1ms;
    const bool more = core.run(now, fx, 3);
    core.flush(now, fx);
    take_effects();
    return more;
  }
  void settle() {
    for (int i = 0; i < 30; ++i) turn();
  }
  void take_effects() {
    for (auto& one : std::exchange(fx, {})) {
      if (const auto* event = get_if<effect::UserEvent>(&one)) passed.push_back(event->name);
      if (const auto* locked = get_if<effect::CompleteLock>(&one)) lock = *locked->result;
      if (holds_alternative<effect::CompleteStop>(one)) passed.emplace_back("a request");
      has_answered = has_answered || holds_alternative<effect::CompleteVoid>(one);
    }
  }

  Time now{1s};
  Effects fx{};
  std::size_t room = SIZE_MAX;
  Names passed{};
  std::uint64_t lock = 0;
  bool has_answered = false;
  HubCore core{identity(), {}, *builtin_strategies().build(HubConfig{})};
};

TEST_CASE("commands: after an unlock, each turn passes one slice of the events") {
  Node node;
  node.submit(request::Lock{"backup"});
  for (const char* name : {"1", "2", "3", "4"}) node.dispatch(name);
  node.settle();
  CHECK(node.passed.empty());
  node.submit(request::Unlock{node.lock});
  CHECK(node.turn());
  CHECK(node.passed == Names{"1", "2", "3"});
  node.turn();
  CHECK(node.passed.size() == 4);
}

TEST_CASE("commands: events wait for room at their handlers, by priority, and requests pass them") {
  Node node;
  node.room = 0;
  node.dispatch("first");
  node.submit(request::Stop{StopBy::ids, {"none"}});
  node.dispatch("urgent", 5);
  node.settle();
  CHECK(node.passed == Names{"a request"});
  CHECK_FALSE(node.turn());
  CHECK(node.core.next_deadline() <= node.now + 10ms);
  node.room = 1;
  while (node.passed.size() == 1) node.turn();
  CHECK(node.passed == Names{"a request", "urgent"});
}

TEST_CASE("commands: events of other nodes beyond the limit become dead letters, but urgent ones pass") {
  Node node;
  node.submit(request::Lock{"backup"});
  for (int i = 0; i < 66; ++i) node.dispatch("large", 0, 1 << 20);
  node.dispatch("urgent", EventBudget::kUrgent);
  node.settle();
  CHECK(node.core.stats().dead_letters == 2);
  CHECK(node.passed == Names{"urgent"});
  node.submit(request::Unlock{node.lock});
  node.settle();
  node.dispatch("later");
  node.settle();
  CHECK(node.passed.size() == 1 + 64 + 1);
}

TEST_CASE("commands: a node leaves when its events have been passed on, but waits for no later one") {
  Node node;
  node.room = 0;
  node.dispatch("before");
  node.submit(request::Leave{});
  node.settle();
  CHECK_FALSE(node.has_answered);
  node.dispatch("after");
  node.room = 1;
  node.settle();
  CHECK(node.has_answered);
  CHECK(node.passed == Names{"before"});
  CHECK(node.core.stats().dead_letters == 1);
}

TEST_CASE("commands: at the node's end, the handlers get the events that no lock holds back") {
  Node node;
  node.room = 0;
  node.submit(request::Lock{"backup", 5});
  node.dispatch("locked");
  node.dispatch("free", 5);
  node.settle();
  node.core.end_events(node.fx);
  node.take_effects();
  CHECK(node.passed == Names{"free"});
  CHECK(node.core.stats().dead_letters == 1);
}

}  // namespace
}  // namespace processhub::protocol::commands_test
