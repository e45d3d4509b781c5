// SimClient: runs the ClientDriver of a real Client on a simulated host of its own.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/node/client_driver.hpp"
#include "core/protocol/published.hpp"
#include "transport/sim/machine/sim_callbacks.hpp"
#include "transport/sim/machine/sim_network.hpp"

namespace processhub::sim {

/// What a simulated node says of its members when a client asks.
Bytes members_for_client(const protocol::ClusterSnapshot& cluster);

class SimClient final : public runtime::ClientDriver {
 public:
  SimClient(Scheduler& scheduler, SimNetwork& network, const std::string& name,
            const std::vector<std::string>& nodes, Rng rng, bool one_node);
  ~SimClient() override;
  SimClient(const SimClient&) = delete;
  SimClient& operator=(const SimClient&) = delete;

  NodeId id() const { return core().self(); }
  void publish(const PublishArgs& what);
  /// Replaces its subscriptions.
  void subscribe(const std::vector<std::string>& patterns);
  const std::vector<TopicMessage>& heard() const { return heard_; }
  const std::vector<Missed>& missed() const { return missed_; }
  NodeId gateway() const { return gateway_; }
  bool has_unconfirmed() const { return has_queued_requests() || core().has_unconfirmed(); }

 private:
  Result<void> connect(LinkId link, const std::string& endpoint) override;
  void disconnect(LinkId link) override;
  void send(LinkId link, const Bytes& frame) override;
  std::uint64_t fresh_nonce() override { return rng_.next() >> 1; }
  std::optional<std::map<NodeId, protocol::ClientMember>> read_members(const Bytes& answer) override;
  Time now() const override { return scheduler_.now(); }
  void wake() override;
  runtime::CallbackRunner& callbacks() override { return callbacks_; }
  void on_connection(NodeId gateway) override { gateway_ = gateway; }

  void run_turn();
  void arm();
  void take(protocol::Event& event);

  Scheduler& scheduler_;
  SimNetwork& network_;
  Rng rng_;
  HostId host_;
  SimCallbacks callbacks_{};
  std::deque<protocol::Event> inbox_{};
  std::vector<SubscriptionId> subscriptions_{};
  std::vector<TopicMessage> heard_{};
  std::vector<Missed> missed_{};
  NodeId gateway_{};
  bool turn_due_ = false;
  std::uint64_t alarm_ = 0;
  Time alarm_at_ = kNever;
};

}  // namespace processhub::sim
