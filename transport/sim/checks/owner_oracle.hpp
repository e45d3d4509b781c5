// Where children belong, computed beside the core with a distribution and redundancy strategy of its own.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/hub/hub_core.hpp"
#include "core/protocol/placement/owners/zone_spread.hpp"
#include "processhub/config.hpp"
#include "processhub/strategy_catalog.hpp"

namespace processhub::sim {

struct OwnerNode {
  NodeId id{};
  double weight = 1.0;
  std::string zone{};
  std::vector<std::string> roles{};
  bool has_store = true;
};

class OwnerOracle {
 public:
  using Children = std::map<std::string, std::shared_ptr<const protocol::ChildRecord>>;

  /// Throws std::invalid_argument if the catalogue rejects the config.
  explicit OwnerOracle(const HubConfig& config, const StrategyCatalog& strategies = {});

  /// All there are, for a distribution that keeps data of its own; before set_members().
  void set_children(const Children& children);
  /// The members that may own children, in any order.
  void set_members(const std::vector<OwnerNode>& members);
  /// A role for each owner, in their order.
  std::vector<Role> roles(std::string_view id, const std::vector<NodeId>& owners) const;
  /// At most one active instance of a child within an agreed view.
  bool one_active() const { return strategies_.redundancy->one_active(); }
  /// What the partition tolerance asks for.
  QuorumPlan quorum_plan() const { return strategies_.partition_tolerance->plan(); }
  std::size_t needed(const QuorumView& view) const { return strategies_.partition_tolerance->needed(view); }
  bool singleton() const { return strategies_.redundancy->singleton(); }
  /// Best first. Of a child that has only an id:
  std::vector<NodeId> owners(std::string_view id) const;
  std::vector<NodeId> owners(const protocol::ChildRecord& record, bool has_table = false) const;

 private:
  std::vector<NodeId> owners(const ChildKey& key, const ChildSpec& kind, bool has_table) const;
  bool has_role(NodeId node, const std::string& role) const;
  HubConfig config_;
  StrategyCatalog catalog_;
  StrategySet strategies_;
  HubView view_{};
  std::set<NodeId> without_store_{};
  protocol::ZoneSpread zones_{};
};

}  // namespace processhub::sim
