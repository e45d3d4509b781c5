// The strategies that come with the library.
#pragma once

#include <memory>

#include "processhub/strategy_catalog.hpp"

namespace processhub {

StrategyCatalog builtin_strategies();

// Rendezvous (highest-random-weight) distribution: every node scores every child from the hash of both names,
// and the best scores own the child. A join takes about weight/total of the children, a leave moves only
// those of the leaver. Integer arithmetic and one correctly rounded division: the same owners on every
// machine and libm.

/// Options: none.
Result<std::unique_ptr<Distribution>> make_rendezvous(const StrategyOptions& options);

// Whoever starts a child names its nodes, and there it stays. A child whose node is gone waits for
// the node's return.

/// No options.
Result<std::unique_ptr<Distribution>> make_guided(const StrategyOptions& options);

// Load balancer: new children go to the least loaded nodes and stay there. A node that goes loses its own to
// the others; one that joins gets new ones, and with `rebalance` some of the old.

/// Options:
///   push_interval  how often nodes are measured (10s)
///   max_history, decay
///                  samples that count (30), and how much less each older one does (0.9)
///   cpu_weight, run_queue_weight, memory_weight, children_weight
///                  of the four measures, relative to each other (4, 2, 1, 3)
///   rebalance      children move between living nodes, too (false)
///   hysteresis     … of a node that has so much more than its share (0.2)
///   max_share      … at most so many of its children each push_interval (0.1)
Result<std::unique_ptr<Distribution>> make_load_balancer(const StrategyOptions& options);

// One owner, and it is active.

/// Options: none.
Result<std::unique_ptr<Redundancy>> make_singularity(const StrategyOptions& options);

// Several owners of every child, each with an instance of its own.

/// Options:
///   factor  how many nodes run a child, 1 to 1000, or cluster_size: all of them (2)
///   model   active_active: all instances are active; active_passive: the best owner's is (active_active)
///   signal  of which roles a worker is told: none, active, passive, all (all)
Result<std::unique_ptr<Redundancy>> make_replication(const StrategyOptions& options);

// Cold swap: stop the worker here, then start it there; its state is not carried along.

/// Options: none.
Result<std::unique_ptr<Migration>> make_cold_swap(const StrategyOptions& options);

// Hot swap: the new worker is built before the old one ends, and gets its state and what waited for it.

/// Options: handover, retention, confirm_handover, handover_data_wait, child_migration_timeout, fallback.
Result<std::unique_ptr<Migration>> make_hot_swap(const StrategyOptions& options);

// Pub/sub synchronisation: every change is published at once; digests find what was lost.

/// Options: none.
Result<std::unique_ptr<Synchronization>> make_pubsub(const StrategyOptions& options);

// The quiet load of a node does not depend on the size of the cluster. Changes are published; digests
// go to a few other nodes at a time, and who differs exchanges what is missing (push and pull).

/// Options: recipients (3), the nodes that are shown this node's digests in each heartbeat interval, 1 to
/// 100.
Result<std::unique_ptr<Synchronization>> make_gossip(const StrategyOptions& options);

// Each side of a network partition keeps running all children; duplicates are resolved when it heals.

/// Options: none.
Result<std::unique_ptr<PartitionTolerance>> make_divergence(const StrategyOptions& options);

// Static quorum: a side with at least so many nodes runs the children, any other side nothing.

/// Options: quorum_size (number, must be given), startup_confirm (default true), quorum_lease (2s),
/// trust_refused (false).
Result<std::unique_ptr<PartitionTolerance>> make_static_quorum(const StrategyOptions& options);

// Majority quorum: the side with more than half of all nodes that were ever admitted and did not leave runs
// the children, any other side nothing.

/// Options: initial_cluster_size (default 1), track_max_size (default true: the size grows with the nodes
/// that are admitted), quorum_lease (2s), trust_refused (false).
Result<std::unique_ptr<PartitionTolerance>> make_majority_quorum(const StrategyOptions& options);

// Dynamic quorum: a side that lost too large a share of the cluster within a window of time runs nothing.

/// Options: initial_cluster_size (1), quorum_size (percent that must be left, default 51), threshold_time
/// (30s), quorum_lease (2s), trust_refused (false).
Result<std::unique_ptr<PartitionTolerance>> make_dynamic_quorum(const StrategyOptions& options);

}  // namespace processhub
