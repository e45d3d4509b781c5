// Which direct calls end without the loop, and which it has to adopt.
#include "core/protocol/messaging/direct_calls.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <memory>
#include <utility>
#include <vector>

namespace processhub::protocol::direct_calls_test {
namespace {

using namespace std::chrono_literals;

struct Calls {
  PostedMessage open(bool durable = true, Duration timeout = 1s) {
    PostedMessage message{{"pay", "body"}};
    direct.open({"till", durable, Time(0), timeout}, message,
                std::make_shared<CallTo>([](const Result<Bytes>&) {}));
    return message;
  }
  bool ends(const ReplyRef& call, const Result<Bytes>& answer = Bytes("paid")) {
    return direct.answered(call, answer, [] { return Time(0); }) != nullptr;
  }

  const NodeId self = NodeId::of("a", 1'000);
  CallTable table{};
  DirectCalls direct{table, self};
};

}  // namespace

TEST_CASE("direct calls: of a durable child, only what a handler has answered goes straight to the caller") {
  const std::vector<std::pair<Result<Bytes>, bool>> answers{
      {Bytes("paid"), true},
      {Error{ErrorCode::overloaded, "by the handler", true}, true},
      {Error{ErrorCode::overloaded, "by the mailbox"}, false},
      {Error{ErrorCode::unknown, "its activation has ended"}, false}};
  for (const auto& [answer, straight] : answers) {
    Calls calls;
    CHECK(calls.ends(calls.open(false).reply, answer));
    const auto call = calls.open().reply;
    CHECK(calls.ends(call, answer) == straight);
    CHECK((calls.table.adopt(CallToken(call.token)) == nullptr) == straight);
  }
}

TEST_CASE("direct calls: only the first answer counts, and none to another node's call") {
  Calls calls;
  const auto call = calls.open().reply;
  CHECK_FALSE(calls.ends({NodeId::of("b", 1), call.token}));
  CHECK(calls.ends(call));
  CHECK_FALSE(calls.ends(call));
}

TEST_CASE("direct calls: the loop adopts one once, with what a retry needs, and it alone ends it then") {
  Calls calls;
  const auto message = calls.open();
  const CallToken token(message.reply.token);
  const auto* adopted = calls.table.adopt(token);
  REQUIRE(adopted != nullptr);
  CHECK(adopted->again->request.body == "body");
  CHECK(adopted->again->request.token == token.value());
  CHECK(*adopted->again->request.number == *message.number);
  CHECK(calls.table.adopt(token) == nullptr);
  CHECK_FALSE(calls.ends(message.reply));
  CHECK(calls.direct.take_back(message.reply) == nullptr);
  CHECK(calls.table.find(token) == adopted);
}

TEST_CASE("direct calls: a child keeps the answer to one that is open, also when the loop has it") {
  Calls calls;
  const auto first = calls.open();
  CHECK(first.number->caller != calls.self.hash());
  calls.table.adopt(CallToken(first.reply.token));
  const auto second = calls.open();
  CHECK(second.number->settled == first.number->number);
  calls.direct.settle(*first.number);
  CHECK(calls.open().number->settled == second.number->number);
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

TEST_CASE("direct calls: each is due at its own deadline, and one without an end in sight never") {
  Calls calls;
  const CallToken late(calls.open(false, 3s).reply.token);
  const CallToken early(calls.open(true, 1s).reply.token);
  calls.open(false, Duration::max());
  CHECK(calls.table.earliest_shared() == Time(1s));
  CHECK(calls.table.take_shared_until(Time(999ms)).empty());
  CHECK(calls.table.take_shared_until(Time(1s)) == std::vector{early});
  calls.table.adopt(early);
  CHECK(calls.table.earliest_shared() == Time(3s));
  CHECK(calls.table.take_shared_until(Time(3s)) == std::vector{late});
  CHECK(calls.table.earliest_shared() == kNever);
}

}  // namespace processhub::protocol::direct_calls_test
