#include "core/protocol/requests/stop_family.hpp"

#include <doctest/doctest.h>

namespace processhub::protocol::stop_family_test {

using Items = std::vector<std::size_t>;

TEST_CASE("stop family: an item is ready when its search has ended and its children have stopped") {
  StopFamily family;
  family.begin_search(0);
  REQUIRE(family.add(0, 1, true));
  family.begin_search(1);
  CHECK(family.take_search().first == 1);
  family.release(1);
  CHECK(family.take_ready() == Items{1});
  CHECK(family.on_stopped(1) == 0);
  CHECK(family.left(0) == 1);
  CHECK_FALSE(family.has_ready());
  family.release(family.take_search().first);
  CHECK(family.take_ready() == Items{0});
  CHECK_FALSE(family.on_stopped(0));
}

TEST_CASE("stop family: an item has one parent, and parents form no cycle") {
  StopFamily family;
  REQUIRE(family.add(0, 1, true));
  REQUIRE(family.add(1, 2, true));
  CHECK_FALSE(family.add(0, 2, false));
  CHECK_FALSE(family.add(2, 0, false));
  CHECK_FALSE(family.add(3, 3, false));
  CHECK(family.add(3, 0, false));
}

}  // namespace processhub::protocol::stop_family_test
