// NodeLoop: the turns of a node. A turn polls the network, takes commands, lets the core work, performs its
// effects and publishes what changed, all within a few milliseconds. The loop thread of a hub (HubLoop) and
// the simulator (SimNode) only decide when the next turn begins. One thread at a time, with a LoopTenure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/node/arrivals.hpp"
#include "core/node/node_shutdown.hpp"
#include "core/node/turn_budget.hpp"

namespace processhub::runtime {

class NodeLoop {
 public:
  NodeLoop(NodeContext& node, LoopOutput& output);

  void start();
  /// Finishes the turn of a thread that is stuck in an inline handler.
  void take_over(LoopTenure& interrupted);
  /// Returns how long the next turn may wait. From now on, a command or an earlier deadline wakes the
  /// transport.
  Duration prepare_to_sleep();
  /// Waits for the transport up to `timeout`, then works.
  void turn(Duration timeout);
  /// Between two turns, and also after the last one.
  void count(protocol::event::PublicationsDropped dropped);

  /// The core wants this node to end.
  bool is_terminated() const { return performer_.terminated(); }
  const std::string& why_terminated() const { return performer_.why_terminated(); }
  /// Later turns only end the node. The arguments are those of NodeShutdown.
  void shut_down(StopWorkers how, const std::vector<ChildInfo>& children = {});
  bool is_shutting_down() const { return shutdown_.has_value(); }
  bool has_ended() const { return shutdown_ && shutdown_->is_done(); }
  Legacy take_legacy() { return shutdown_ ? shutdown_->take_legacy() : Legacy(); }

  /// The time that the core has seen last.
  Time now() const { return now_; }
  HubStats stats() const;
  const LoopMeters& meters() { return lag_.meters(node_.core.meters()); }

 private:
  void poll(Duration timeout);
  void take_arrivals();
  void take_commands();
  bool has_time_until(Time limit);
  void execute(Command&& command);
  void step(protocol::Event&& event);
  void finish_turn();
  bool has_results() { return !node_.inline_answers.empty() || performer_.has_results(); }
  void take_results_of_effects();
  void save_registry(bool is_last);
  void leave_buckets();
  void continue_shutdown();
  void renew_worker_lease();
  void read_clock() { now_ = node_.process.now(); }
  void end_phase() const {
    if (node_.probe != nullptr) node_.probe->between_phases();
  }

  NodeContext& node_;
  LoopOutput& output_;
  OpenAnswers answers_;
  EffectPerformer performer_;
  protocol::Effects effects_{};
  Time now_{};
  bool has_work_ = true;
  LoopLag lag_{};
  TurnSlice slice_{};
  FrameBudget frames_{};
  Arrivals arrivals_;
  TakenCommands taken_;
  std::vector<LoopTraffic::Bucket> taken_buckets_{};  ///< of the commands of this turn
  std::optional<NodeShutdown> shutdown_{};
};

}  // namespace processhub::runtime
