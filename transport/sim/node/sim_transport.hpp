// SimTransport: the Transport of one incarnation of a simulated node, over the SimNetwork. It never waits.
#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "processhub/transport.hpp"
#include "transport/sim/machine/sim_network.hpp"
#include "transport/sim/node/sim_loop.hpp"

namespace processhub::sim {

class SimTransport final : public Transport {
 public:
  /// Attaches the host to the network. The owner detaches it, because that depends on how the process ends.
  SimTransport(SimNetwork& network, HostId host, SimLoop& loop, bool speaks_next_version);

  Result<BoundAddresses> bind(const std::string& router, const std::string& publisher) override {
    return BoundAddresses{router, publisher};
  }
  void connect(LinkId link, const std::string& endpoint) override { network_.connect(host_, link, endpoint); }
  void disconnect(LinkId link) override { network_.disconnect(host_, link); }
  void subscribe(const std::string& endpoint) override { network_.subscribe(host_, endpoint); }
  void unsubscribe(const std::string& endpoint) override { network_.unsubscribe(host_, endpoint); }
  SendStatus send(LinkId link, std::string_view frame) override;
  SendStatus reply(RouteId route, std::string_view frame) override;
  SendStatus publish(std::string_view frame) override;
  bool poll(std::chrono::microseconds timeout, TransportEvents& events, int budget) override;
  void wake() override { loop_.wake(); }
  void close() override { inbox_.clear(); }

 private:
  Bytes on_wire(std::string_view frame) const;

  SimNetwork& network_;
  const HostId host_;
  SimLoop& loop_;
  const bool speaks_next_version_;
  std::deque<protocol::Event> inbox_{};
};

}  // namespace processhub::sim
