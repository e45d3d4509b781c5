#include "strategies/builtin.hpp"

namespace processhub {

// One row for each strategy. docs/internals/contributing.md has the other steps for a new one.
StrategyCatalog builtin_strategies() {
  StrategyCatalog catalog;
  catalog.add_distribution("rendezvous", make_rendezvous);
  catalog.add_distribution("guided", make_guided);
  catalog.add_distribution("load_balancer", make_load_balancer);
  catalog.add_redundancy("replication", make_replication);
  catalog.add_redundancy("singularity", make_singularity);
  catalog.add_migration("cold_swap", make_cold_swap);
  catalog.add_migration("hot_swap", make_hot_swap);
  catalog.add_synchronization("pubsub", make_pubsub);
  catalog.add_synchronization("gossip", make_gossip);
  catalog.add_partition_tolerance("divergence", make_divergence);
  catalog.add_partition_tolerance("dynamic_quorum", make_dynamic_quorum);
  catalog.add_partition_tolerance("majority_quorum", make_majority_quorum);
  catalog.add_partition_tolerance("static_quorum", make_static_quorum);
  return catalog;
}

}  // namespace processhub
