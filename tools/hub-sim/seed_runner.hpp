// Plays seeds and plans and tells people what came of it.
#pragma once

#include <cstdint>
#include <fstream>
#include <string>
#include <vector>

#include "tools/hub-sim/swarm/swarm.hpp"

namespace processhub::hub_sim {

// What many runs had in common, as text.

/// Smallest, median and largest of what clean seeds measured.
class Summary {
 public:
  void add(const sim::SwarmResult& result);
  /// One line per measure; empty if there was no run.
  std::string text() const;

 private:
  struct Measure {
    std::string name{};
    bool time = false;  ///< µs
    std::vector<double> values{};
  };
  void put(const char* name, bool time, double value);
  std::vector<Measure> measures_{};
};

struct RunnerOptions {
  decltype(&sim::run_swarm) play_seed = sim::run_swarm;
  std::uint64_t first = 1;
  std::uint64_t count = 1'000;
  double minutes = 0;           ///< of real time; 0: no limit
  unsigned jobs = 0;            ///< threads; 0: one per core
  bool keep_going = false;      ///< play all seeds even if some fail
  std::string trace{};          ///< empty: none; "-": to stdout; else a file
  std::string write_plan{};     ///< a file, empty: none
  std::string hashes{};         ///< a file for the hash of each seed's trace; empty: none
  std::string replay_flags{};   ///< what --replay needs beside the seed to play the same
  bool replays_failure = true;  ///< the first one, with the end of its trace
};

/// Throws std::invalid_argument if it cannot be written.
std::ofstream open_file(const std::string& path);
/// Throws std::invalid_argument if it cannot be read.
std::string read_file(const std::string& path);

// All of these are true if everything was clean. Progress goes to stderr, the rest to stdout.

/// On all cores. A failing seed is told with the end of its trace and the command that replays it.
bool run_seeds(const sim::SwarmOptions& swarm, const RunnerOptions& options);
bool replay(std::uint64_t seed, const sim::SwarmOptions& swarm, const RunnerOptions& options);
bool play(const sim::Plan& plan, const std::string& name, const sim::SwarmOptions& swarm,
          const RunnerOptions& options);
/// Prints the smallest plan that breaks what the seed breaks; true if it breaks nothing.
bool shrink_seed(std::uint64_t seed, const sim::SwarmOptions& swarm, const RunnerOptions& options);
bool shrink_plan(const sim::Plan& plan, const sim::SwarmOptions& swarm, const RunnerOptions& options);

}  // namespace processhub::hub_sim
