// Native crashes in a swarm: in some seeds children crash their nodes, at their start or on a call that is
// retried. Users ensure them again and again, now and then restart or stop one, and the nodes are restarted.
// Some seeds give every node a crash_file. Random numbers of its own.
#pragma once

#include <string>
#include <vector>

#include "tools/hub-sim/swarm/swarm_users.hpp"

namespace processhub::sim {

class SwarmCrashes {
 public:
  /// `planned`: nothing may crash in this seed.
  SwarmCrashes(Rng rng, bool planned);

  void change(Plan& plan);
  /// Lines of a plan that begin now; often none.
  std::vector<Words> draw(const SimCluster& cluster, const SwarmUsers& users);
  std::string str() const {
    return std::string(here_ ? " native_crashes" : "") + (file_ ? " crash_file" : "");
  }

 private:
  Rng rng_;
  bool here_ = false;
  bool file_ = false;
  bool store_ = false;
};

}  // namespace processhub::sim
