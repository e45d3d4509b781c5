// Other strategies in the place of those that a node runs with.
#include "core/protocol/cluster_options.hpp"
#include "core/protocol/hub/parts.hpp"

namespace processhub::protocol {

/// A side of a cut that lacks a quorum decides nothing, and nobody does who may still be counted elsewhere.
bool HubCore::Parts::may_change_options() const {
  return quorum.decided() && !quorum.lost() && !quorum.must_wait();
}

Result<void> HubCore::Parts::use_options(const std::string& options) {
  HubConfig config;  // nothing else of it counts for strategies
  set_cluster_options(config, options);
  if (!ctx.identity.make_strategies || cluster_wide_options(config) != options)
    return {ErrorCode::invalid, "this node does not know all of them"};
  auto made = ctx.identity.make_strategies(config);
  if (!made) return made.error();
  auto& other = *made;
  // What stays as it is keeps what it has learned.
  const bool same_owners = config.distribution == ctx.config.distribution;
  if (same_owners) std::swap(other.distribution, strategies.distribution);
  const bool same_quorum = config.partition_tolerance == ctx.config.partition_tolerance;
  if (same_quorum) std::swap(other.partition_tolerance, strategies.partition_tolerance);
  std::swap(strategies, other);  // the earlier ones live until nobody uses them
  set_cluster_options(ctx.config, options);

  ctx.sync = strategies.synchronization->plan();
  handover.use(strategies.migration->plan());
  calls.prefer_local(!strategies.redundancy->one_active());
  placement.on_strategies_changed();
  if (!same_owners) {
    balancer.use(strategies.distribution->load_rules());
    registry.tell_places(balancer.on());
    placement.on_new_distribution();
  }
  if (!same_quorum) quorum.use(*strategies.partition_tolerance);
  return {};
}

}  // namespace processhub::protocol
