// The workflows of a program. The output of each is its path: what its function has seen at each step.
#pragma once

#include "tools/hub-sim/programs/model/recorder.hpp"

namespace processhub::programs {

// clang-format off
struct BeginFlow   { using ph_answer = std::vector<std::string>; PROCESSHUB_FIELDS() };
struct Signal      { using ph_answer = void; Number action = 0; PROCESSHUB_FIELDS(action) };
struct OtherSignal { using ph_answer = void; Number action = 0; PROCESSHUB_FIELDS(action) };
// For the ledger of a workflow.
struct PostLabel   { using ph_answer = std::vector<std::string>; std::string incarnation{}, label{}; PROCESSHUB_FIELDS(incarnation, label) };
struct PostOutput  { using ph_answer = void; std::string incarnation{}; std::vector<std::string> path{}; PROCESSHUB_FIELDS(incarnation, path) };
struct ReadLedger  { using ph_answer = Incarnations; PROCESSHUB_FIELDS() };
// clang-format on

inline std::string workflow_id(int number) { return "f" + std::to_string(number) + "/1"; }
inline std::string ledger_id(int number) { return "ledger/" + std::to_string(number); }

void add_workflows(WorkerTypes& types, Recorder& recorder);

}  // namespace processhub::programs
