// Two or more transports in one thread, and what they reported.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "processhub/config.hpp"
#include "processhub/transport.hpp"
#include "tests/support/temporary_directory.hpp"
#include "transport/zmq/client_poller.hpp"
#include "transport/zmq/zmq_transport.hpp"

namespace processhub::zmq_test {

using namespace std::chrono_literals;

inline constexpr auto kPatience = 10s;  // a deadline for what takes milliseconds on an idle machine

/// A transport with everything it reported, in order.
class Node : public TransportEvents {
 public:
  explicit Node(const HubConfig& config = {}) {
    auto made = make_zmq_transport(config);
    REQUIRE_MESSAGE(made, made.error().message);
    transport = std::move(*made);
  }

  void listen(const std::string& router = "tcp://127.0.0.1:0", const std::string& publisher = "") {
    auto bound = transport->bind(router, publisher);
    REQUIRE_MESSAGE(bound, bound.error().message);
    address = *bound;
  }

  void on_link_frame(LinkId link, std::string_view frame) override { link_frames.emplace_back(link, frame); }
  void on_route_frame(RouteId route, std::string_view frame) override {
    route_frames.emplace_back(route, frame);
  }
  void on_route_closed(RouteId route) override { closed_routes.emplace_back(route, route_frames.size()); }
  void on_publication(std::string_view frame) override { publications.emplace_back(frame); }
  void on_link_up(LinkId link) override { changes[link].emplace_back("up"); }
  void on_link_down(LinkId link, bool refused) override {
    changes[link].emplace_back(refused ? "refused" : "down");
  }

  void on_key_refused(LinkId link) override { ++keys_refused[link]; }
  void on_note(const std::string& text) override { notes.push_back(text); }
  bool noted(std::string_view part) const {
    return std::any_of(notes.begin(), notes.end(),
                       [&](const auto& note) { return note.find(part) != note.npos; });
  }

  bool is_up(LinkId link) { return !changes[link].empty() && changes[link].back() == "up"; }
  bool was_refused(LinkId link) { return !changes[link].empty() && changes[link].back() == "refused"; }

  std::unique_ptr<Transport> transport{};
  BoundAddresses address{};
  std::vector<std::pair<LinkId, std::string>> link_frames{};
  std::vector<std::pair<RouteId, std::string>> route_frames{};
  std::vector<std::pair<RouteId, std::size_t>> closed_routes{};  ///< with the number of frames before
  std::vector<std::string> publications{};
  std::map<LinkId, std::vector<std::string>> changes{};
  std::map<LinkId, int> keys_refused{};
  std::vector<std::string> notes{};
};

/// Polls all nodes in turn until the condition holds. False after the deadline.
inline bool poll_until(std::initializer_list<Node*> nodes, const std::function<bool()>& condition,
                       std::chrono::milliseconds patience = kPatience) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    for (Node* node : nodes) node->transport->poll(500us, *node, 1'000);
  }
  return true;
}

/// A node that listens and one with link 1 to it, up.
struct ConnectedPair {
  explicit ConnectedPair(const HubConfig& server_config = {}, const HubConfig& client_config = {})
      : server(server_config), client(client_config) {
    server.listen();
    client.transport->connect(1, server.address.router);
    REQUIRE(poll_until({&server, &client}, [this] { return client.is_up(1); }));
  }
  Node server;
  Node client;
};

/// A client's connections, with everything that they told, in order.
struct ClientEnd {
  explicit ClientEnd(const ClientOptions& options = {}) {
    auto made = ClientPoller::make(options);
    REQUIRE_MESSAGE(made, made.error().message);
    poller = std::move(*made);
  }
  /// The first event of this kind.
  ClientPoller::Event first(ClientPoller::What what) {
    const auto deadline = std::chrono::steady_clock::now() + kPatience;
    for (;;) {
      for (const auto& event : events)
        if (event.what == what) return event;
      REQUIRE(std::chrono::steady_clock::now() < deadline);
      poller->wait(10ms, events);
    }
  }
  std::unique_ptr<ClientPoller> poller{};
  std::vector<ClientPoller::Event> events{};
};

}  // namespace processhub::zmq_test
