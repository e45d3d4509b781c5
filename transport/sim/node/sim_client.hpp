// A client of a simulated cluster: the same ClientCore that drives a Client over real sockets, on a host of
// its own.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/clients/client_core.hpp"
#include "core/protocol/published.hpp"
#include "transport/sim/machine/sim_network.hpp"

namespace processhub::sim {

/// What a simulated node says of its members when a client asks.
Bytes members_for_client(const protocol::ClusterSnapshot& cluster);

class SimClient : private protocol::ClientPort {
 public:
  using Done = std::function<void(const Result<Bytes>&)>;

  SimClient(Scheduler& scheduler, SimNetwork& network, const std::string& name,
            const std::vector<std::string>& nodes, Rng rng, bool one_node);
  ~SimClient() override;
  SimClient(const SimClient&) = delete;
  SimClient& operator=(const SimClient&) = delete;

  NodeId id() const { return core_.self(); }
  void call(std::string id, std::string message, Bytes body, Duration timeout, bool retry,
            protocol::TargetPtr to, Done done);
  void cast(std::string id, std::string message, Bytes body, protocol::TargetPtr to);
  void publish(const protocol::PublishArgs& what);
  /// All that it wants from now on.
  void subscribe(std::vector<std::string> patterns);
  const std::vector<protocol::TopicNews>& heard() const { return heard_; }
  NodeId gateway() const { return gateway_; }
  bool has_unconfirmed() const { return !fresh_.empty() || core_.has_unconfirmed(); }

 private:
  Result<void> connect(LinkId link, const std::string& endpoint) override;
  void disconnect(LinkId link) override;
  void send(LinkId link, const Bytes& frame) override;
  std::uint64_t fresh_nonce() override { return rng_.next() >> 1; }
  std::optional<std::map<NodeId, protocol::ClientMember>> read_members(const Bytes& answer) override;
  void finish(const CallAnswer& answer, Result<Bytes> result) override;
  void on_gateway(protocol::Gateway gateway) override { gateway_ = gateway.node; }
  protocol::SubscribeArgs subscriptions(bool) override { return {patterns_}; }
  void on_news(protocol::TopicNews news) override { heard_.push_back(std::move(news)); }

  void submit(protocol::ClientRequest request);
  void wake();
  void turn();
  void arm();
  void take(protocol::Event& event);

  Scheduler& scheduler_;
  SimNetwork& network_;
  Rng rng_;
  HostId host_;
  protocol::ClientCore core_;
  std::deque<protocol::Event> inbox_{};
  std::deque<protocol::ClientRequest> fresh_{};
  std::vector<std::string> patterns_{};
  std::vector<protocol::TopicNews> heard_{};
  NodeId gateway_{};
  bool turn_due_ = false;
  std::uint64_t alarm_ = 0;
  Time alarm_at_ = kNever;
};

}  // namespace processhub::sim
