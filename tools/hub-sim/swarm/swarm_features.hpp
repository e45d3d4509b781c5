// Features that a seed may add to its cluster: clients, native crashes, families and config files. Each draws
// from a generator of its own.
#pragma once

#include <string>
#include <vector>

#include "tools/hub-sim/swarm/plan.hpp"
#include "tools/hub-sim/swarm/swarm_users.hpp"
#include "transport/sim/machine/sim_rng.hpp"

namespace processhub::sim {

// Which strategies a seed has, and with which options.

/// One strategy of each kind, by name, out of all there are, with the options that matter most.
void draw_strategies(Rng& rng, Plan& plan);
/// Every other option of the strategies that were drawn, each in some of the seeds.
void draw_strategy_options(Rng& rng, Plan& plan);

/// Clients in a swarm: in some seeds programs that are no nodes call and cast, several messages at a time to
/// one child, so that losing, doubling and overtaking shows. Random numbers of its own.
class SwarmClients {
 public:
  explicit SwarmClients(Rng rng);

  /// Lines of a plan that begin now; often none. `seeds`: addresses that nodes know.
  std::vector<Words> draw(SwarmUsers& users, const std::vector<std::string>& seeds);
  std::string str() const { return count_ == 0 ? "" : " clients"; }

 private:
  Rng rng_;
  std::uint64_t count_ = 0;  ///< in this seed
  std::uint64_t here_ = 0;   ///< have begun
};

/// Native crashes in a swarm: in some seeds children crash their nodes, at their start or on a call that is
/// retried. Users ensure them again and again, now and then restart or stop one, and the nodes are restarted.
/// Some seeds give every node a crash_file or a registry_file. Random numbers of its own.
class SwarmCrashes {
 public:
  /// `planned`: nothing may crash in this seed.
  SwarmCrashes(Rng rng, bool planned);

  void change(Plan& plan);
  /// Lines of a plan that begin now; often none.
  std::vector<Words> draw(const SimCluster& cluster, const SwarmUsers& users);
  std::string str() const {
    return std::string(here_ ? " native_crashes" : "") + (file_ ? " crash_file" : "") +
           (registry_file_ ? " registry_file" : "");
  }

 private:
  Rng rng_;
  bool here_ = false;
  bool file_ = false;
  bool registry_file_ = false;
  bool store_ = false;
};

/// Families in a swarm: in some seeds children belong to others, crash with them or not, and some are ensured
/// where others are started. Random numbers of its own.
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

/// Static children in a swarm: in some seeds the nodes' files declare a few, not all of them the same. Random
/// numbers of its own.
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
