// hub-sim --programs: plays, replays and shrinks generated programs.
#include <cstdio>
#include <iostream>

#include "tools/hub-sim/arguments.hpp"
#include "tools/hub-sim/programs/simulation.hpp"
#include "tools/hub-sim/programs/world.hpp"

namespace processhub::hub_sim {

namespace {

using programs::Program;

Program chosen_program(const Arguments& arguments) {
  if (const auto seed = arguments.replay ? arguments.replay : arguments.shrink)
    return programs::generate(*seed);
  const auto& path = arguments.plan.empty() ? arguments.shrink_plan : arguments.plan;
  auto program = Program::parse(read_file(path));
  if (!program) throw std::invalid_argument(path + ": " + program.error().message);
  if (const auto config = programs::config_of(*program); !config)
    throw std::invalid_argument(path + ": " + config.error().message);
  return std::move(*program);
}

/// In this process, so that a debugger sees a crash.
bool replay_program(const Program& program, const RunnerOptions& options) {
  if (!options.write_plan.empty()) open_file(options.write_plan) << program.str();
  std::printf("%s\n", program.str().c_str());
  std::fflush(stdout);
  std::ofstream file;
  sim::Trace::Sink trace;
  if (!options.trace.empty() && options.trace != "-") file = open_file(options.trace);
  if (!options.trace.empty())
    trace = [&](const std::string& line) { (file.is_open() ? file : std::cout) << line << std::endl; };
  std::string history;
  const auto finding = programs::simulate(program, trace, &history);
  std::printf("%s%s\n", history.c_str(),
              finding ? ("breaks " + finding->rule + ": " + finding->what).c_str() : "clean");
  return !finding;
}

}  // namespace

sim::SwarmResult run_program(std::uint64_t seed, const sim::SwarmOptions& /*swarm*/,
                             const sim::Trace::Sink& sink) {
  const auto program = programs::generate(seed);
  sim::SwarmResult result{seed};
  if (const auto finding = sink ? programs::simulate(program, sink) : programs::simulate_in_child(program))
    result.violation = {{}, finding->rule, finding->what};
  return result;
}

bool run_one_program(const Arguments& arguments) {
  auto program = chosen_program(arguments);
  if (arguments.shrink || !arguments.shrink_plan.empty()) {
    const auto first = programs::simulate_in_child(program);
    if (!first) throw std::invalid_argument("the program breaks no rule, so there is nothing to shrink");
    program = programs::shrink(program, [&](const Program& smaller) {
      const auto finding = programs::simulate_in_child(smaller);
      return finding && finding->rule == first->rule;
    });
  }
  return replay_program(program, arguments.runner);
}

}  // namespace processhub::hub_sim
