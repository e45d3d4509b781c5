// The end of an incoming connection is reported once, after its frames, and for no other connection.
#include "transport/zmq/route_table.hpp"

#include <doctest/doctest.h>

#include <set>

#include "tests/unit/transport/zmq_test_support.hpp"

namespace processhub::zmq_test::route_table_test {

using zmq_detail::RouteTable;
using Routes = std::vector<RouteId>;

TEST_CASE("routes: a closed descriptor ends its route, and not the next one with that descriptor") {
  RouteTable routes;
  const auto first = routes.add({"a", "", 5}).id;
  routes.close_descriptor(5);
  const auto second = routes.add({"b", "", 5}).id;
  CHECK(routes.on_frame({"a", "", 5})->id == first);
  CHECK(routes.take_ended(false).empty());
  CHECK(routes.take_ended(true) == Routes{first});
  CHECK(routes.identity_of(first).empty());
  CHECK(routes.identity_of(second) == "b");
  CHECK(routes.size() == 1);
}

TEST_CASE("routes: a connection that takes over an identity ends the earlier route") {
  RouteTable routes;
  const auto first = routes.add({"same", "", 5}).id;
  REQUIRE(routes.on_frame({"same", "", 6}) == nullptr);
  const auto second = routes.add({"same", "", 6}).id;
  CHECK(routes.identity_of(first).empty());
  routes.close_descriptor(5);
  CHECK(routes.take_ended(true) == Routes{first});
  CHECK(routes.on_frame({"same", "", 6})->id == second);
}

TEST_CASE("routes: a ROUTER that is never drained ends a route when its frames have stopped") {
  RouteTable routes;
  const auto closed = routes.add({"closed", "", 5}).id;
  routes.add({"busy", "", 6});
  routes.close(closed);
  for (int i = 0; i < 10'000; ++i) routes.on_frame({"busy", "", 6}), routes.on_frame({"closed", "", 5});
  CHECK(routes.take_ended(false).empty());
  for (int i = 0; i < 10'000; ++i) routes.on_frame({"busy", "", 6});
  CHECK(routes.take_ended(false) == Routes{closed});
}

TEST_CASE(
    "routes: connections that ended before their first frame was read are reported after their frames") {
  constexpr std::size_t kClients = 20;
  constexpr std::size_t kFrames = 50;
  ConnectedPair pair;
  for (std::size_t i = 0; i < kClients; ++i) {
    Node client;
    client.transport->connect(1, pair.server.address.router);
    REQUIRE(poll_until({&client}, [&] { return client.is_up(1); }));
    for (std::size_t n = 0; n < kFrames; ++n) REQUIRE(client.transport->send(1, "x") == SendStatus::ok);
  }
  REQUIRE(pair.client.transport->send(1, "stays") == SendStatus::ok);
  const auto& frames = pair.server.route_frames;
  REQUIRE(poll_until({&pair.server}, [&] { return frames.size() == kClients * kFrames + 1; }));
  REQUIRE(poll_until({&pair.server}, [&] { return pair.server.closed_routes.size() >= kClients; }));
  std::set<RouteId> closed;
  for (const auto& one : pair.server.closed_routes) {
    CHECK(closed.insert(one.first).second);
    CHECK(std::count(frames.begin(), frames.begin() + static_cast<std::ptrdiff_t>(one.second),
                     std::pair<RouteId, std::string>(one.first, "x")) == kFrames);
  }
}

TEST_CASE("routes: a connection that took the descriptor of an unread one stays, and a reply ends that one") {
  Node server;
  server.listen();
  const auto send = [&](Node& client, const char* frame) {
    client.transport->connect(1, server.address.router);
    REQUIRE(poll_until({&client}, [&] { return client.is_up(1); }));
    REQUIRE(client.transport->send(1, frame) == SendStatus::ok);
  };
  auto first = std::make_unique<Node>();
  send(*first, "ends");
  first.reset();
  Node second;
  send(second, "stays");
  REQUIRE(poll_until({&server}, [&] { return server.route_frames.size() == 2; }));
  const auto ended = server.route_frames[server.route_frames[0].second == "ends" ? 0 : 1].first;
  REQUIRE(poll_until({&server}, [&] {
    for (const auto& frame : server.route_frames) server.transport->reply(frame.first, "hello");
    return !server.closed_routes.empty();
  }));
  CHECK(server.closed_routes.size() == 1);
  CHECK(server.closed_routes.front().first == ended);
}

}  // namespace processhub::zmq_test::route_table_test
