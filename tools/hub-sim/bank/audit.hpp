// The invariants of sent messages, judged from the statements of all accounts of the simulated bank:
//
//   I17  a sent message is handled exactly once, and only if its sender's change was saved
//   I18  the messages of one sender to one receiver are handled in order
//   I28  a delayed message is not handled early, whatever the store's clock shows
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
  bool is_declined = false;
};

struct Excuses {
  bool store_went_back = false;   ///< acknowledged transfers may be lost, but only as a whole
  bool calls_are_copied = false;  ///< by the fault late_copy, so a caller that never retried may be wrong
};

/// Transfer n is at index n - 1.
std::optional<Violation> audit(const std::vector<Transfer>& transfers,
                               const std::map<std::string, Statement>& statements, const Excuses& excuses);

}  // namespace processhub::sim::bank
