// Which nodes a client talks to, in virtual time.
#include "core/protocol/clients/client_core.hpp"

#include <doctest/doctest.h>

namespace client_core_test {

using namespace processhub;
using namespace processhub::protocol;
using namespace std::chrono_literals;

namespace {

/// Takes every connection, and nobody answers.
struct SilentPort : ClientPort {
  Time now{};
  std::map<LinkId, Time> since{};
  std::vector<Duration> waited{};

  Result<void> connect(LinkId link, const std::string&) override {
    since[link] = now;
    return {};
  }
  void disconnect(LinkId link) override { waited.push_back(now - since.at(link)); }
  void send(LinkId, const Bytes&) override {}
  std::uint64_t fresh_nonce() override { return since.size() + 1; }
  std::optional<std::map<NodeId, ClientMember>> read_members(const Bytes&) override { return {}; }
  void finish(const CallAnswer&, Result<Bytes>) override {}
  void on_gateway(Gateway) override {}
  SubscribeArgs subscriptions(bool) override { return {}; }
  void on_news(TopicNews) override {}
  void on_missed(const Missed&) override {}
};

}  // namespace

TEST_CASE("client: an address that says nothing has longer the next time, for it may be behind a slow line") {
  SilentPort port;
  ClientCore core(NodeId::of("client", 1), {"tcp://far:1"}, port);
  for (; port.now < 60s; port.now += 10ms) core.turn(port.now, {});
  REQUIRE(port.waited.size() == 4);
  for (std::size_t i = 0; i < port.waited.size(); ++i) {
    CHECK(port.waited[i] >= 2s * (1 << i));
    CHECK(port.waited[i] < 2s * (1 << i) + 100ms);
  }
}

}  // namespace client_core_test
