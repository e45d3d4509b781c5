// Office: the entities that work beside the accounts of the simulated bank, on nodes with two versions of
// their class. It checks:
//
//   I22  no entity begins without a new message
//   I23  sent messages and reminders progress under continuous calls
//   I25  an older class loses no message, reminder or field of a newer one
#pragma once

#include <string>
#include <vector>

#include "tools/hub-sim/bank/clerk.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace processhub::sim::bank {

class Office {
 public:
  static WorkerTypes with_clerks(WorkerTypes types, bool is_new, std::chrono::milliseconds idle);
  void work(SimCluster& cluster, const std::string& asker, Rng& rng);
  /// At rest, when all nodes have the new version and no message waits.
  void check(SimCluster& cluster, bool store_went_back) const;

 private:
  std::vector<const Operation*> closings_{};  ///< each is the only message to its entity
};

}  // namespace processhub::sim::bank
