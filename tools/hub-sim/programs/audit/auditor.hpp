// The auditor holds the history of a program to the manual. It predicts no schedule: it asks the witnesses
// (states, tables, views, receivers, callers and dead letters) what has taken effect. Each rule names its
// source in the manual, and each exemption quotes it; tests/checks/promises.py looks up all quoted text in
// these comments. Where the product and a rule disagree, the product is wrong.
#pragma once

#include "tools/hub-sim/programs/model/recorder.hpp"

namespace processhub::programs {

/// The first broken rule. `remainders`: one for each worker.
std::optional<Finding> audit(const Recorder& recorder, const History& history,
                             const std::vector<Remainder>& remainders);

/// What is left before and after all nodes have died.
std::optional<Finding> audit_full_stop(const Recorder& recorder, const History& history,
                                       const std::vector<Remainder>& before,
                                       const std::vector<Remainder>& after);

std::optional<Finding> audit_workflow(const Recorder& recorder, const History& history, int workflow,
                                      const Outcome& outcome);

}  // namespace processhub::programs
