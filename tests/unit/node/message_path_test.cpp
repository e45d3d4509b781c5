#include "core/node/message_path.hpp"

#include <doctest/doctest.h>

#include "core/api/sending.hpp"

namespace processhub::runtime::message_path_test {
namespace {

constexpr PathFacts kLocalCall{.is_call = true, .is_local = true, .is_quiet = true};

TEST_CASE("message path: direct only to a local worker with no earlier message on its way") {
  CHECK(choose_path({"x", "m"}, kLocalCall) == MessagePath::direct);
  CHECK(choose_path({"x", "m"}, {.is_call = true, .is_local = true}) == MessagePath::batch);
  CHECK(choose_path({"x", "m"}, {.is_quiet = true}) == MessagePath::batch);
  CHECK(choose_path({"x", kSendMessage}, kLocalCall) == MessagePath::batch);
}

TEST_CASE("message path: what a batch cannot express becomes a command") {
  CHECK(choose_path({.retry = true}, kLocalCall) == MessagePath::command);
  CHECK(choose_path({.to = protocol::target_of(To::any)}, kLocalCall) == MessagePath::command);
  CHECK(choose_path({"x", "m"}, {.is_traced = true}) == MessagePath::command);
  CHECK(choose_path({"x", "m", Bytes(5'000, 'b')}, {}) == MessagePath::command);
}

TEST_CASE("message path: a sender with a low priority takes the direct path only if mailboxes block") {
  auto facts = kLocalCall;
  facts.has_low_priority = true;
  CHECK(choose_path({"x", "m"}, facts) == MessagePath::command);
  facts.may_block = true;
  CHECK(choose_path({"x", "m"}, facts) == MessagePath::direct);
  facts.is_local = false;
  CHECK(choose_path({"x", "m"}, facts) == MessagePath::command);
}

}  // namespace
}  // namespace processhub::runtime::message_path_test
