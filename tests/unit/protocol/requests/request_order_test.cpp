#include "core/protocol/requests/request_order.hpp"

#include <doctest/doctest.h>

namespace processhub::protocol::request_order_test {

TEST_CASE("request order: requests for one child form a chain, and others pass them") {
  RequestWaits waits;
  RequestOrder order(waits);
  order.reserve(2, "x");
  CHECK_FALSE(order.is_behind(1, "x"));
  CHECK_FALSE(order.is_behind(2, "x"));
  CHECK_FALSE(order.is_behind(3, "y"));
  for (const RequestId id : {4U, 5U}) {
    REQUIRE(order.is_behind(id, "x"));
    order.reserve(id, "x");
  }
  order.release(2);
  CHECK(waits.take_woken(0) == 4);
  CHECK_FALSE(waits.has_woken());
  CHECK_FALSE(order.is_behind(4, "x"));
  CHECK(order.is_behind(5, "x"));
}

TEST_CASE("request order: a request with too many ids holds up all later ones") {
  RequestWaits waits;
  RequestOrder order(waits);
  order.reserve(1, 0, 1'000'000, [](std::size_t) { return "unread"; });
  CHECK(order.is_behind(2, "any"));
  CHECK(order.is_behind_any(3, [](RequestId earlier) { return earlier == 1; }));
  order.release(1);
  CHECK(waits.take_woken(0) == 2);
  CHECK(waits.take_woken(2) == 3);
  CHECK_FALSE(order.is_behind(2, "any"));
}

}  // namespace processhub::protocol::request_order_test
