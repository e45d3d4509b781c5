#include "core/protocol/housekeeping.hpp"

#include <doctest/doctest.h>

namespace processhub::protocol::housekeeping_test {

using std::chrono::milliseconds;

TEST_CASE("housekeeping: it runs when it is requested or due, and at the latest 10 ms after the data path") {
  Housekeeping house;
  const auto runs = [&](int now, int deadline = 1'000) {
    return house.begin_turn(milliseconds(now), [&] { return Time(milliseconds(deadline)); });
  };
  CHECK(runs(0));
  CHECK(house.next_deadline() == kNever);
  house.defer();
  CHECK_FALSE(runs(1));
  CHECK_FALSE(house.is_active());
  CHECK(house.next_deadline() == milliseconds(10));
  CHECK(runs(10));
  CHECK(house.next_deadline() == kNever);

  CHECK(runs(11, 11));
  CHECK_FALSE(runs(12));
  house.request();
  CHECK(house.is_active());
  CHECK(runs(12));
}

}  // namespace processhub::protocol::housekeeping_test
