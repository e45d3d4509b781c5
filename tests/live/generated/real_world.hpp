// Plays a generated program on real nodes in this process, with their threads, sockets and store.
#pragma once

#include <optional>
#include <string>

#include "tools/hub-sim/programs/model/history.hpp"

namespace processhub::programs {

/// Drops the options that nodes in one process cannot have: a host cannot reach the recorder, and only the
/// gateway gives a call a user.
Program for_real_nodes(Program program);

struct RealOutcome {
  std::optional<Finding> finding{};
  std::string history{};
  std::chrono::milliseconds slack{};  ///< that the auditor has granted
};

/// The program must be calm. `store`: the address of an empty one, as the option `store` takes it.
RealOutcome play_on_real_nodes(const Program& program, const std::string& store);

}  // namespace processhub::programs
