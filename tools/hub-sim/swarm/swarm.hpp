// One seed, one random life of a cluster: a number of nodes, a mix of faults, a schedule of user operations,
// joins, leaves, crashes, pauses and cuts; then the faults stop, and everything must come to rest as the
// invariants demand. What happened is written down as a plan, which can be played again.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/hub-sim/swarm/plan.hpp"
#include "transport/sim/checks/measures.hpp"
#include "transport/sim/engine/sim_cluster.hpp"
#include "transport/sim/engine/trace.hpp"

namespace processhub::sim {

struct SwarmOptions {
  std::uint32_t nodes_min = 3;
  std::uint32_t nodes_max = 7;
  Duration active_min{8'000'000};  ///< virtual time with faults and operations
  Duration active_max{20'000'000};
  Duration quiet_limit{60'000'000};                           ///< virtual time to come to rest
  Duration quiet_steady{3'000'000};                           ///< and to stay there
  bool planned = false;                                       ///< nobody crashes: see SwarmMore::planned_only
  double stores = 0.3;                                        ///< share of the seeds that have a store
  CoreFactory make_core{};                                    ///< default: the product
  std::vector<std::pair<std::string, std::string>> faults{};  ///< by name, instead of what the seed draws
};

struct SwarmResult {
  std::uint64_t seed = 0;
  std::optional<Violation> violation{};
  std::string setup{};  ///< nodes and faults, for people
  Plan plan{};          ///< what was played
  Duration virtual_time{};
  Duration settled_after{};  ///< from the last fault to rest
  std::uint64_t tasks = 0;
  std::size_t operations = 0;
  std::size_t activations = 0;
  NetworkCounters network{};
  RunMeasures measures{};
};

/// Plays one seed; `sink` gets the trace if given. Deterministic: the same seed and options give the same
/// trace. Throws std::invalid_argument for a fault option that does not exist.
SwarmResult run_swarm(std::uint64_t seed, const SwarmOptions& options, const Trace::Sink& sink = {});

/// Plays what is written down. Throws std::invalid_argument for words without sense.
SwarmResult run_plan(const Plan& plan, const SwarmOptions& options, const Trace::Sink& sink = {});

// I7, for runs in which nothing goes wrong: nodes join, leave and come back, and users see nothing of it.

/// The plan has no faults, and its actions are planned changes and what users do.
bool only_planned(const Plan& plan);

/// A call that failed, a cast that was lost or a state that was not handed over, though its child was there
/// all the time.
std::optional<Violation> planned_problem(const SimCluster& cluster, const Plan& played);

/// Makes a few numbered calls and casts from every node of a cluster at rest and waits for them: each must be
/// handled once, and every call answered. What went wrong, if anything.
std::optional<Violation> probe_at_rest(SimCluster& cluster);

}  // namespace processhub::sim
