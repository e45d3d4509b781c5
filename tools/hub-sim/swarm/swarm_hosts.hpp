// SwarmHosts: in some seeds, counters and ledgers run in hosts, and the hosts fail. It has its own
// random generator, so that it does not change the other seeds.
#pragma once

#include <string>
#include <vector>

#include "tools/hub-sim/swarm/plan.hpp"
#include "tools/hub-sim/swarm/swarm_users.hpp"

namespace processhub::sim {

class SwarmHosts {
 public:
  /// `planned`: nothing may fail in this seed. `forced`: the seed has hosts, whatever it draws.
  SwarmHosts(Rng rng, bool planned, bool forced);

  void change(Plan& plan);
  /// Puts most children of a line `start NODE …` into hosts.
  void change_start(Words& words);
  /// Lines of a plan that begin now; often none.
  std::vector<Words> draw(const SimCluster& cluster, SwarmUsers& users);

 private:
  std::vector<Words> burst(const std::string& at, SwarmUsers& users);

  Rng rng_;
  const bool planned_;
  const bool has_hosts_;
};

}  // namespace processhub::sim
