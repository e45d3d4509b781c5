// Plays generated programs on the test kit, and shrinks those that fail.
#pragma once

#include "tools/hub-sim/programs/model/history.hpp"
#include "tools/hub-sim/swarm/swarm.hpp"

namespace processhub::programs {

/// `trace` gets the simulator's events, and `history` those of the program.
std::optional<Finding> simulate(const Program& program, const sim::Trace::Sink& trace = {},
                                std::string* history = nullptr);

/// In a child process, so that a failed assertion, a crash and an endless loop are findings too.
std::optional<Finding> simulate_in_child(const Program& program);

/// Drops steps and options for as long as `fails` holds.
Program shrink(Program program, const std::function<bool(const Program&)>& fails);

}  // namespace processhub::programs
