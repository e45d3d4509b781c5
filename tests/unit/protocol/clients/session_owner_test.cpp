// A client's session belongs to the key and the connection that have opened it.
#include <doctest/doctest.h>

#include "tests/unit/runtime/full_node.hpp"

namespace processhub::hub_test::session_owner_test {

TEST_CASE("clients: a sender that is not identified gets no session") {
  FullNode node;
  node.sender = nullptr;
  CHECK(node.connect(true).state() != FullNode::Session::State::open);
}

TEST_CASE("clients: a session continues only with the key and the rights of its hello") {
  FullNode node;
  const auto continues_as = [&](Principal later) {
    node.sender = std::make_shared<Principal>(Principal{"ops", "10.0.0.7", {{Right::operate}}});
    auto session = node.connect(true);
    REQUIRE(session.state() == FullNode::Session::State::open);
    node.sender = std::make_shared<Principal>(std::move(later));
    return node.still_knows(session);
  };
  CHECK(continues_as({"ops", "10.0.0.8", {{Right::operate}}}));
  CHECK_FALSE(continues_as({"ops", "10.0.0.7", {{Right::read}}}));
  CHECK_FALSE(continues_as({"other", "10.0.0.7", {{Right::operate}}}));
}

TEST_CASE("clients: a session ends with its connection") {
  FullNode node;
  node.close_connection(1);
  CHECK_FALSE(node.still_knows(node.clients[0]));
  CHECK(node.still_knows(node.clients[1]));
}

}  // namespace processhub::hub_test::session_owner_test
