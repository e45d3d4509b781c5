// Durable children in a swarm: some seeds have a store. Ledgers are started, booked and stopped, the store is
// out of reach for a while, and now and then all nodes end at once. Random numbers of its own.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/hub-sim/swarm/swarm_users.hpp"

namespace processhub::sim {

class SwarmDurables {
 public:
  /// `chance`: of a store.
  SwarmDurables(Rng rng, double chance);

  /// Gives the cluster a store, if it is one of one instance a child.
  void change(Plan& plan);
  /// A node that declares static children declares a durable one, too.
  void change_boot(Words& words);
  /// Lines of a plan that begin now; often none.
  std::vector<Words> draw(const SimCluster& cluster);
  std::string str() const { return here_ ? " store" : ""; }

 private:
  std::vector<Words> blackout(const SimCluster& cluster);
  std::vector<Words> book(const std::string& at);
  std::string ledger();

  Rng rng_;
  bool here_ = false;
  bool families_ = false;
  bool of_file_ = false;
  std::uint64_t last_booking_ = 0;
};

}  // namespace processhub::sim
