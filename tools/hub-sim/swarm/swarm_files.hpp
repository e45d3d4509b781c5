// Static children in a swarm: in some seeds the nodes' files declare a few, not all of them the same. Random
// numbers of its own.
#pragma once

#include <string>

#include "tools/hub-sim/swarm/plan.hpp"
#include "transport/sim/machine/sim_rng.hpp"

namespace processhub::sim {

class SwarmFiles {
 public:
  /// `planned`: a seed in which each move is counted.
  SwarmFiles(Rng rng, bool planned, const Plan& plan);

  /// Gives the node of a line `boot NODE … seeds …` a file.
  void change_boot(Words& words);
  std::string str() const { return here_ ? " files" : ""; }

 private:
  Rng rng_;
  bool here_ = false;
};

}  // namespace processhub::sim
