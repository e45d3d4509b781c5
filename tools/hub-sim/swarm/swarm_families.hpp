// Families in a swarm: in some seeds children belong to others, crash with them or not, and some are ensured
// where others are started. Random numbers of its own.
#pragma once

#include <string>
#include <vector>

#include "tools/hub-sim/swarm/swarm_users.hpp"

namespace processhub::sim {

class SwarmFamilies {
 public:
  /// `planned`: a seed where nothing goes wrong; a parent's stop would take others along.
  SwarmFamilies(Rng rng, bool planned);

  /// Gives the children of a line `start NODE …` parents.
  void change_start(Words& words, const SwarmUsers& users);
  std::string str() const { return here_ ? " families" : ""; }

 private:
  Rng rng_;
  bool here_ = false;
};

}  // namespace processhub::sim
