// Where a message for an entity goes.
#include <doctest/doctest.h>

#include "core/protocol/entities/next_hop.hpp"

namespace next_hop_test {

using namespace processhub;
using namespace processhub::protocol;

TEST_CASE("next hop: a message goes to the activation, else to the owner, which activates it") {
  const auto a = NodeId::of("a", 1);
  const auto b = NodeId::of("b", 1);
  const auto c = NodeId::of("c", 1);
  CHECK(next_hop({a, b, Presence::runs}).kind == EntityHop::deliver);
  CHECK(next_hop({a, b, Presence::in_transit}).kind == EntityHop::wait);
  CHECK(next_hop({a, b, {}, Presence::runs, c}) == EntityHop{EntityHop::forward, c});
  CHECK(next_hop({a, b}) == EntityHop{EntityHop::forward, b});
  CHECK(next_hop({a, a}).kind == EntityHop::activate);
  CHECK(next_hop({a, a, {}, Presence::in_transit, c}).kind == EntityHop::wait);
  CHECK(next_hop({.self = a}).kind == EntityHop::wait);
  CHECK(next_hop({.self = a, .is_agreed = true}).kind == EntityHop::nowhere);
}

TEST_CASE("next hop: a forwarded message does not circle while nodes disagree") {
  const auto a = NodeId::of("a", 1);
  const auto b = NodeId::of("b", 1);
  CHECK(next_hop({.self = a, .owner = b, .hops = 1}).kind == EntityHop::wait);
  HopFacts returned{.self = a, .owner = a, .elsewhere = Presence::runs, .host = b, .hops = 2};
  CHECK(next_hop(returned).kind == EntityHop::wait);
  returned.has_waited = true;
  CHECK(next_hop(returned) == EntityHop{EntityHop::forward, b});
}

}  // namespace next_hop_test
