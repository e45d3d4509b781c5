// LedgerLoad: programs that write to durable ledgers without a pause, and compare with the books in the end.
// PH_LEDGERS, PH_LEDGER_PROGRAMS and PH_LEDGER_WINDOW say how many there are of ledgers, programs, and calls
// in flight of each.
#pragma once

#include <cstddef>
#include <deque>
#include <string>

#include "tests/live/support/process_cluster.hpp"

namespace live {

class LedgerLoad {
 public:
  /// Returns when all write.
  explicit LedgerLoad(const ProcessCluster& cluster);

  std::size_t ledgers() const { return ledgers_; }
  /// Until each program has answers to calls that it makes from now on.
  void await_answers();
  /// Ends the programs, and checks that each answered entry is in the books once. Returns how many calls
  /// failed.
  std::size_t audit();

 private:
  Json read_report(Process& writer);

  const std::size_t ledgers_ = from_environment("PH_LEDGERS", 20);
  const std::size_t window_ = from_environment("PH_LEDGER_WINDOW", 16);
  std::deque<Process> writers_{};
  std::size_t calls_ = 0;
  std::size_t failed_ = 0;
};

/// Before the first node starts.
void use_ledgers(ProcessCluster& cluster, const std::string& store);

/// Five nodes under that load are killed in turn, PH_DURABLE_ROUNDS times, and no call may fail. Each kill
/// comes when the cluster has recovered, or every PH_KILL_EVERY_MS whether it has or not.
void kill_nodes_under_load(ProcessCluster& cluster);

}  // namespace live
