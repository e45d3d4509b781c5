// Which direct calls end without the core, and which it has to adopt.
#include "core/protocol/messaging/direct_calls.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

namespace processhub::protocol::direct_calls_test {
namespace {

using namespace std::chrono_literals;

struct Calls {
  PostedMessage open(Token token, Duration timeout = 1s) {
    return direct.open({token, "till", "pay", "body", timeout}, "caller " + std::to_string(token), Time(0));
  }
  std::vector<Token> adopted_for(const Event& event) { return tokens_of(direct.needed_for(event)); }
  static std::vector<Token> tokens_of(const std::vector<event::AdoptCall>& calls) {
    std::vector<Token> tokens;
    tokens.reserve(calls.size());
    for (const auto& one : calls) tokens.push_back(one.call.token);
    return tokens;
  }

  const NodeId self = NodeId::of("a", 1'000);
  DirectCalls<std::string> direct{self, Time(0)};
};

}  // namespace

TEST_CASE("direct calls: only what a handler has answered goes straight to the caller") {
  const std::vector<std::pair<Result<Bytes>, bool>> answers{
      {Bytes("paid"), true},
      {Error{ErrorCode::overloaded, "by the handler", true}, true},
      {Error{ErrorCode::overloaded, "by the mailbox"}, false},
      {Error{ErrorCode::unknown, "its life has ended"}, false}};
  for (const auto& [answer, straight] : answers) {
    Calls calls;
    const auto message = calls.open(1);
    CHECK(calls.direct.answered(1, answer, Time(0)).has_value() == straight);
    CHECK(calls.adopted_for(event::WorkerAnswer{message.reply, answer}).empty() == straight);
  }
}

TEST_CASE("direct calls: the core adopts one once, whole, and it alone ends it then") {
  Calls calls;
  const auto message = calls.open(1);
  auto of_another_node = message;
  of_another_node.reply.origin = NodeId::of("b", 1);
  CHECK(calls.adopted_for(event::WorkerDown{7, WorkerExit::crashed, {}, {of_another_node}}).empty());
  const Event down = event::WorkerDown{7, WorkerExit::crashed, {}, {message}};
  const auto adopted = calls.direct.needed_for(down);
  REQUIRE(adopted.size() == 1);
  CHECK(adopted[0].call.body == "body");
  CHECK(*adopted[0].number == *message.number);
  CHECK(calls.adopted_for(down).empty());
  CHECK_FALSE(calls.direct.answered(1, Bytes("paid"), Time(0)));
  CHECK(calls.direct.end(1) == "caller 1");
  CHECK_FALSE(calls.direct.end(1));
}

TEST_CASE("direct calls: a child keeps the answer to one that is open, also when the core has it") {
  Calls calls;
  const auto first = calls.open(1);
  CHECK(first.number->caller != calls.self.hash());
  calls.adopted_for(event::WorkerAnswer{first.reply, Error{}});
  const auto second = calls.open(2);
  CHECK(second.number->settled == first.number->number);
  calls.direct.end(1);
  CHECK(calls.open(3).number->settled == second.number->number);
}

TEST_CASE("call numbers: the end of another caller's call with the same number settles nothing") {
  CallNumbers own;
  CallNumbers client;
  const auto open = own.next(NodeId::of("a", 1'000), 5us);
  const auto same = client.next(NodeId::of("client", 1'000), 5us);
  REQUIRE(same.number == open.number);
  own.settle(same);
  CHECK(own.next(NodeId::of("a", 1'000), 9us).settled == open.number);
}

TEST_CASE("direct calls: each is adopted when its time is over") {
  Calls calls;
  calls.open(1, 3s);
  calls.open(2, 1s);
  CHECK(calls.direct.earliest() == Time(1s));
  CHECK(calls.direct.overdue(Time(999ms)).empty());
  CHECK(Calls::tokens_of(calls.direct.overdue(Time(1s))) == std::vector<Token>{2});
  CHECK(calls.direct.earliest() == Time(3s));
  CHECK(Calls::tokens_of(calls.direct.overdue(Time(3s))) == std::vector<Token>{1});
  CHECK(calls.direct.earliest() == kNever);
}

}  // namespace processhub::protocol::direct_calls_test
