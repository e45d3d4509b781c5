#include "core/protocol/clients/heard_topics.hpp"

#include <doctest/doctest.h>

namespace processhub::protocol::told_patterns_test {
namespace {

AdminReply taken(std::uint64_t request) { return {request, 0, encode_named(Subscribed{true})}; }
AdminReply taken_by_old_node(std::uint64_t request) { return {request, 0, Bytes("\xc0", 1)}; }
AdminReply refused(std::uint64_t request) { return {request, 6, {}}; }

TEST_CASE("told patterns: a node that says so is told only what changes") {
  ToldPatterns told;
  CHECK_FALSE(told.knows_all(1, 1));
  told.on_reply(taken(1));
  CHECK(told.knows_all(1, 2));
  told.on_reply(taken(2));
  CHECK(told.knows_all(1, 3));
}

TEST_CASE("told patterns: a node of an earlier version is told all each time") {
  ToldPatterns told;
  for (std::uint64_t request = 1; request < 4; ++request) {
    CHECK_FALSE(told.knows_all(1, request));
    told.on_reply(taken_by_old_node(request));
  }
}

TEST_CASE("told patterns: another node, a refusal and an open request make it say all again") {
  ToldPatterns told;
  told.knows_all(1, 1);
  told.on_reply(taken(1));
  CHECK_FALSE(told.knows_all(2, 2));
  told.on_reply(taken(2));
  CHECK(told.knows_all(2, 3));
  CHECK_FALSE(told.knows_all(2, 4));  // the one before it may be refused
  told.on_reply(refused(3));
  told.on_reply(taken(4));
  CHECK_FALSE(told.knows_all(2, 5));
  told.on_reply(taken(5));
  CHECK(told.knows_all(2, 6));
}

}  // namespace
}  // namespace processhub::protocol::told_patterns_test
