// A core in virtual time that has as many clients as it takes.
#pragma once

#include <doctest/doctest.h>

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/clients/client_core.hpp"
#include "core/protocol/clients/client_session.hpp"
#include "core/protocol/hub/hub_core.hpp"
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
  /// Of the client that connected as the n-th, from 1.
  void close_connection(RouteId n) {
    protocol::Effects effects;
    core_.step(now, protocol::event::RouteClosed{n}, effects);
  }
  /// What it answers.
  std::vector<Bytes> hear(RouteId route, Bytes frame) {
    protocol::Effects effects;
    core_.step(now, protocol::event::RouteFrame{route, std::move(frame), sender}, effects);
    std::vector<Bytes> answers;
    for (const auto& effect : effects) {
      if (const auto* line = get_if<protocol::effect::Log>(&effect)) log += line->text;
      if (const auto* sent = get_if<protocol::effect::SendRoute>(&effect)) answers.push_back(sent->frame);
    }
    return answers;
  }

  Time now{};
  PrincipalPtr sender = anonymous_principal();  ///< of the frames that it receives
  std::deque<Session> clients{};                ///< the one that is silent longest first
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
    for (auto& frame : frames)
      for (const auto& answer : hear(made_, std::move(frame))) session.on_frame(now, answer);
  }

  const HubConfig options_ = listening();
  protocol::HubCore core_{{NodeId::of(options_.name, 1), options_.listen, "tcp://127.0.0.1:2", 7},
                          options_,
                          *builtin_strategies().build(options_)};
  std::uint64_t made_ = 0;
};

/// One client more, that asks for nothing.
class LateClient final : protocol::ClientPort {
 public:
  explicit LateClient(FullNode& node) : node_(node) {}

  void turn() {
    core_.turn(node_.now, {});
    for (auto& [link, frame] : std::exchange(sent_, {}))
      for (const auto& answer : node_.hear(kRoutes + link, std::move(frame)))
        core_.on_frame(node_.now, link, answer);
  }
  Error failure() const { return core_.failure(); }
  bool is_in() const { return in_; }
  int dialled() const { return dialled_; }

 private:
  static constexpr RouteId kRoutes = 1'000'000;  // behind those of the others

  Result<void> connect(LinkId /*link*/, const std::string& /*endpoint*/) override {
    ++dialled_;
    return {};
  }
  void disconnect(LinkId /*link*/) override {}
  void send(LinkId link, const Bytes& frame) override { sent_.emplace_back(link, frame); }
  std::uint64_t fresh_nonce() override { return ++nonce_; }
  std::optional<std::map<NodeId, protocol::ClientMember>> read_members(const Bytes& /*answer*/) override {
    return {};
  }
  void finish(const CallAnswer& /*answer*/, Result<Bytes> /*result*/) override {}
  void on_gateway(protocol::Gateway gateway) override { in_ = static_cast<bool>(gateway.node); }
  protocol::SubscribeArgs subscriptions(bool /*changes*/) override { return {}; }
  void on_news(protocol::TopicNews /*news*/) override {}
  void on_missed(const Missed& /*loss*/) override {}

  FullNode& node_;
  protocol::ClientCore core_{NodeId::of("late", 1), {"tcp://127.0.0.1:1"}, *this};
  std::vector<std::pair<LinkId, Bytes>> sent_{};
  std::uint64_t nonce_ = 0;
  int dialled_ = 0;
  bool in_ = false;
};

}  // namespace processhub::hub_test
