// Which strategies a seed has, and with which options.
#pragma once

#include "tools/hub-sim/swarm/plan.hpp"

namespace processhub::sim {

/// One strategy of each kind, by name, out of all there are, with the options that matter most.
void draw_strategies(Rng& rng, Plan& plan);
/// Every other option of the strategies that were drawn, each in some of the seeds.
void draw_strategy_options(Rng& rng, Plan& plan);

}  // namespace processhub::sim
