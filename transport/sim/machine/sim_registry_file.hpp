// SimRegistryFile: the `registry_file` of one simulated machine. A write takes time and is atomic, as a
// transaction of SQLite is: a crash tears the one in progress, which then has no effect.
#pragma once

#include <deque>
#include <memory>
#include <utility>

#include "core/protocol/registry/file/registry_update.hpp"
#include "transport/sim/machine/sim_rng.hpp"
#include "transport/sim/machine/sim_scheduler.hpp"

namespace processhub::sim {

class SimRegistryFile {
 public:
  static constexpr Duration kLongestWrite = std::chrono::milliseconds(300);

  SimRegistryFile(const Scheduler& scheduler, Rng rng) : scheduler_(scheduler), rng_(rng) {}

  void save(const protocol::RegistryUpdate& update);
  /// The process has ended. `finishes`: it has waited for its writes.
  void close(bool finishes);
  std::shared_ptr<protocol::RegistryUpdate> read() const;
  /// What is on the disk now. A test may keep a copy, and assign it while the node is down.
  protocol::RegistryRows& rows();

 private:
  void commit_until(Time time);

  const Scheduler& scheduler_;
  Rng rng_;
  protocol::RegistryRows rows_{};
  std::deque<std::pair<Time, protocol::RegistryRows>> writes_{};  ///< with the times of their commits
};

}  // namespace processhub::sim
