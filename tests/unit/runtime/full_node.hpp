// A core in virtual time that has as many clients as it takes.
#pragma once

#include <doctest/doctest.h>

#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/clients/client_session.hpp"
#include "core/protocol/hub_core.hpp"
#include "strategies/builtin.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test {

class FullNode {
 public:
  using Session = protocol::ClientSession;

  FullNode() {
    protocol::Effects effects;
    core_.start(now, effects);
    for (int i = 0; i < 1'024; ++i, now += Duration(1))
      REQUIRE(clients.emplace_back(connect()).state() == Session::State::open);
  }

  Session connect(bool one_node = false) {
    ++made_;
    Session session(NodeId::of("client", made_), made_, one_node);
    exchange(session);
    return session;
  }
  /// False: the node has forgotten it.
  bool still_knows(Session& session) {
    session.request({++made_, "nodes", {}});
    exchange(session);
    return session.state() == Session::State::open;
  }

  Time now{};
  std::deque<Session> clients{};  ///< the one that is silent longest first
  std::string log{};

 private:
  static HubConfig listening() {
    auto options = config();
    options.listen = "tcp://127.0.0.1:1";
    return options;
  }
  void exchange(Session& session) {
    std::vector<Bytes> frames;
    session.flush(now, frames);
    protocol::Effects effects;
    for (auto& frame : frames) core_.step(now, protocol::event::RouteFrame{made_, std::move(frame)}, effects);
    for (const auto& effect : effects) {
      if (const auto* line = get_if<protocol::effect::Log>(&effect)) log += line->text;
      if (const auto* sent = get_if<protocol::effect::SendRoute>(&effect)) session.on_frame(now, sent->frame);
    }
  }

  const HubConfig options_ = listening();
  protocol::HubCore core_{{NodeId::of(options_.name, 1), options_.listen, "tcp://127.0.0.1:2", 7},
                          options_,
                          std::move(*builtin_strategies().build(options_))};
  std::uint64_t made_ = 0;
};

}  // namespace processhub::hub_test
