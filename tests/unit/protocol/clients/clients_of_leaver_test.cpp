// A node that leaves, and clients that come to it meanwhile: what they say there must not get lost.
#include <doctest/doctest.h>

#include <utility>
#include <vector>

#include "core/protocol/clients/client_session.hpp"
#include "core/protocol/hub/hub_core.hpp"
#include "strategies/builtin.hpp"

namespace processhub::protocol::clients_of_leaver_test {
namespace {

using std::chrono::milliseconds;

HubConfig lone_node() {
  HubConfig c;
  c.hub_id = "h";
  c.name = "a";
  c.listen = "tcp://127.0.0.1:1";
  return c;
}

struct Leaver {
  HubConfig config = lone_node();
  HubCore core{Identity{NodeId::of("a", 1), "tcp://127.0.0.1:1", "tcp://127.0.0.1:2", 7}, config,
               *builtin_strategies().build(config)};
  Effects fx{};
  std::vector<std::pair<RouteId, Bytes>> to_clients{};
  bool left = false;

  Leaver() { core.start(Time(0), fx); }

  void leave(Time now) { core.step(now, event::submitted(1, request::Leave{}), fx); }

  void run(Time now) {
    core.run(now, fx);
    core.flush(now, fx);
    for (auto& e : std::exchange(fx, {})) {
      if (auto* frame = get_if<effect::SendRoute>(&e)) to_clients.emplace_back(frame->route, frame->frame);
      left = left || holds_alternative<effect::CompleteVoid>(e);
    }
  }

  /// The client says what it has to say, and the node's answers wait in to_clients.
  void hear(Time now, RouteId route, ClientSession& client) {
    std::vector<Bytes> frames;
    client.flush(now, frames);
    for (auto& frame : frames)
      core.step(now, event::RouteFrame{route, std::move(frame), anonymous_principal()}, fx);
    run(now);
  }

  void tell(Time now, RouteId route, ClientSession& client) {
    for (auto& [to, frame] : std::exchange(to_clients, {})) {
      if (to == route) client.on_frame(now, frame);
    }
  }
};

TEST_CASE("clients: a node does not leave before they know, and takes none afterwards") {
  Leaver node;
  node.run(milliseconds(1));
  ClientSession client(NodeId::of("client", 1), 11);
  node.hear(milliseconds(2), 1, client);
  node.leave(milliseconds(3));
  for (int ms = 4; ms < 100; ++ms) node.run(milliseconds(ms));
  CHECK_FALSE(node.left);  // a call of the client may be on its way

  node.tell(milliseconds(100), 1, client);
  CHECK(client.leaving());
  for (int ms = 101; ms < 200 && !node.left; ++ms) node.hear(milliseconds(ms), 1, client);
  CHECK(node.left);

  ClientSession late(NodeId::of("late", 1), 12);
  node.hear(milliseconds(200), 2, late);
  node.tell(milliseconds(201), 2, late);
  CHECK(late.state() == ClientSession::State::ended);
  CHECK(late.why() == "refused: this node has left the cluster");
}

TEST_CASE("clients: a node does not leave while it lacks the first message of one") {
  Leaver node;
  node.run(milliseconds(1));
  ClientSession client(NodeId::of("client", 1), 11);
  node.hear(milliseconds(2), 1, client);
  node.tell(milliseconds(2), 1, client);
  CallRequest cast;
  cast.id = "child";
  REQUIRE(client.call(cast));
  std::vector<Bytes> lost;
  client.flush(milliseconds(2), lost);
  REQUIRE(client.call(cast));
  node.leave(milliseconds(3));
  node.run(milliseconds(3));
  node.tell(milliseconds(4), 1, client);
  REQUIRE(client.leaving());
  for (int ms = 5; ms < 100; ++ms) node.hear(milliseconds(ms), 1, client);
  CHECK_FALSE(node.left);
}

}  // namespace
}  // namespace processhub::protocol::clients_of_leaver_test
