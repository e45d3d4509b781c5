// The invariants of sent messages, judged from the statements of all accounts of the simulated bank:
//
//   I17  a sent message is handled exactly once, and only if its sender's change was saved
//   I18  the messages of one sender to one receiver are handled in order
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/hub-sim/bank/account.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace processhub::sim::bank {

struct Transfer {
  std::string from{};  ///< empty: a program has sent the deposit
  std::string to{};
  const Operation* asked = nullptr;
};

/// Transfer n is at index n - 1. `store_went_back`: acknowledged transfers may be lost, but only as a whole.
std::optional<Violation> audit(const std::vector<Transfer>& transfers,
                               const std::map<std::string, Statement>& statements, bool store_went_back);

}  // namespace processhub::sim::bank
