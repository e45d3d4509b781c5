#include "core/protocol/requests/child_items.hpp"

#include <doctest/doctest.h>

#include "core/protocol/requests/confirmation.hpp"
#include "processhub/child.hpp"

namespace processhub::protocol::child_items_test {
namespace {

using Items = ChildItems<ChildItem, ChildStopped>;

Uid uid_of(std::size_t at) { return {NodeId::of("a", 1), at + 1}; }

Items four_items() {
  Items items;
  for (const char* id : {"a", "b", "c", "d"}) {
    const auto at = items.add(id);
    items.bind(at, uid_of(at));
  }
  return items;
}

TEST_CASE("child items: only the first end of an item counts") {
  auto items = four_items();
  items.end(0);
  items.end(0, Error{ErrorCode::stopped, "late"});
  items.end(1, Error{ErrorCode::stopped, "first"});
  items.fail(1, {ErrorCode::timeout, "second"});
  CHECK(items.open() == 2);
  CHECK(items.failed() == 1);
  CHECK(items.outcome(1).error->message == "first");
  CHECK(items.find(uid_of(1)) == 1);
  CHECK(items.find_open(uid_of(1)) == kNoNumber);
}

TEST_CASE("child items: a timeout concerns the open and the unconfirmed items, in slices") {
  auto items = four_items();
  items.end(0);
  items.end(1);
  items.end(2, Error{ErrorCode::stopped, "failed"});
  std::vector<std::size_t> late;
  const auto time_out = [&](std::size_t budget) {
    return items.time_out(
        budget, [](std::size_t at) { return at == 0; }, [&](std::size_t at) { late.push_back(at); });
  };
  CHECK_FALSE(time_out(3));
  CHECK(time_out(3));
  CHECK(late == std::vector<std::size_t>{1, 3});
}

TEST_CASE("confirmation: it needs the copies, and all members until its deadline") {
  Confirmation confirmation;
  confirmation.set_publication(5);
  confirmation.await_members(Time(10));
  CHECK(confirmation.is_complete({5, 5}));
  CHECK_FALSE(confirmation.is_complete({5, 4}));
  confirmation.expire(Time(9));
  CHECK_FALSE(confirmation.is_complete({5, 4}));
  confirmation.expire(Time(10));
  CHECK(confirmation.is_complete({5, 4}));
  CHECK_FALSE(confirmation.is_complete({4, 4}));
}

}  // namespace
}  // namespace processhub::protocol::child_items_test
