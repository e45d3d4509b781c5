// The command line of hub-sim.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tools/hub-sim/scale_run.hpp"
#include "tools/hub-sim/seed_runner.hpp"
#include "tools/hub-sim/swarm/swarm.hpp"

namespace processhub::hub_sim {

struct Arguments {
  sim::SwarmOptions swarm{};
  RunnerOptions runner{};
  std::optional<std::uint64_t> replay{};
  std::optional<std::uint64_t> shrink{};
  std::string plan{};         ///< a file to play
  std::string shrink_plan{};  ///< a file to make smaller
  bool programs = false;      ///< seeds and plans are generated programs
  std::optional<ScaleOptions> scale{};
  std::string text{};  ///< of --help or --list-faults: printed instead of anything else
};

/// Throws std::exception with one clear line.
Arguments read_arguments(int argc, const char* const* argv);

/// For RunnerOptions::play_seed.
sim::SwarmResult run_program(std::uint64_t seed, const sim::SwarmOptions& swarm,
                             const sim::Trace::Sink& sink);
/// Replays or shrinks the program that the arguments name. True if it is clean.
bool run_one_program(const Arguments& arguments);

}  // namespace processhub::hub_sim
