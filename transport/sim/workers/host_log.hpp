// HostLog: writes into the WorkerLog which messages one host process has begun, and whom its death concerns.
// It reads the frames on the pipe, so the checkers do not depend on the node's own bookkeeping.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "transport/sim/hosts/sim_host_process.hpp"
#include "transport/sim/workers/worker_log.hpp"

namespace processhub::sim {

class HostLog final : public HostObserver {
 public:
  HostLog(WorkerLog& log, const Scheduler& scheduler) : log_(log), scheduler_(scheduler) {}

  void on_frame(const runtime::CellContext& worker, runtime::host::Frame frame) override;
  void on_step_begun(std::uint64_t step) override;
  void on_death(std::uint64_t culprit) override;

 private:
  WorkerLog& log_;
  const Scheduler& scheduler_;
  std::map<std::uint64_t, std::size_t> activations_{};  ///< by object
  std::map<std::uint64_t, Handled> batch_{};            ///< the numbered messages of the last frame, by step
  std::optional<std::size_t> destroyed_{};  ///< the activation whose object the last frame destroys
  bool has_died_ = false;
};

}  // namespace processhub::sim
