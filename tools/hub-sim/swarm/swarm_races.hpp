// SwarmRaces: in some seeds, a thread sends bursts of messages to one child on all paths, also in the middle
// of the loop's turns. Clients subscribe and close meanwhile. Invariant I7 checks the order.
//
// The line `burst NODE ID FIRST STEPS` numbers its messages from FIRST. Each letter of STEPS is one step:
//
//   c k   a cast, a call            C K   the same with a low priority
//   t     a traced call             b     a broadcast to the tag ID
//   m     a move to this node       M     a move to another node
//   x     a message that crashes the worker
//   -     the thread continues during a turn
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/hub-sim/swarm/swarm_users.hpp"

namespace processhub::sim {

struct Burst {
  NodeId node{};
  std::string id{};
  std::uint64_t number = 0;  ///< of the next message
  std::string steps{};
};

/// Throws std::invalid_argument for an unknown step.
void play_burst(SimCluster& cluster, Burst burst);

class SwarmRaces {
 public:
  /// `planned`: nothing may fail in this seed.
  SwarmRaces(Rng rng, bool planned) : rng_(rng), planned_(planned), has_races_(rng_.chance(0.3)) {}

  /// Lines of a plan that begin now; often none.
  std::vector<Words> draw(const SimCluster& cluster, SwarmUsers& users);

 private:
  Words burst(const SimNode& node, const std::string& id, SwarmUsers& users);
  std::vector<Words> visit_as_client(const std::string& node, const std::string& id, SwarmUsers& users);

  Rng rng_;
  const bool planned_;
  const bool has_races_;
  bool has_started_ = false;
  std::uint64_t client_ = 1;
};

}  // namespace processhub::sim
