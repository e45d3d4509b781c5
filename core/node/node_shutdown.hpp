// NodeShutdown: the end of a node, after the last turn of its core. It stops the workers, and answers every
// request that is open or still arrives. It never waits: its owner calls advance() whenever a command has
// arrived or the deadline has passed. Loop thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/node/effect_performer.hpp"
#include "core/node/legacy.hpp"

namespace processhub::runtime {

class NodeShutdown {
 public:
  /// Of the loop.
  struct Parts {
    NodeContext& node;
    TakenCommands& taken;
    OpenAnswers& answers;
    EffectPerformer& performer;
    LoopOutput& output;
  };

  /// `children`: of this node. Only StopWorkers::with_state needs them.
  NodeShutdown(Parts parts, StopWorkers how, const std::vector<ChildInfo>& children);

  void advance(Time now);
  /// When it stops waiting for the workers, or a call times out.
  Time deadline() const { return std::min(deadline_, next_timeout_); }
  bool is_done() const { return phase_ == Phase::done; }
  /// When it is done.
  Legacy take_legacy() { return legacy_.take(); }

 private:
  enum class Phase : std::uint8_t { saving, stopping, done };

  void enter(Phase phase);
  void save_workers(const std::vector<ChildInfo>& children);
  void stop_workers();
  void expire_calls(Time now);
  void complete_calls();
  Error in_flight() const {
    return {ErrorCode::unknown, node_.stopped.message + " with the request in flight"};
  }
  void close();
  void drop_commands();
  void drop(Command& command);
  void notify_program();
  void drop_message(protocol::Event& event);
  void end_direct_calls(const std::vector<protocol::PostedMessage>& left);
  void end_direct_calls(const protocol::AnswerBatch& answers);
  void end_direct_call(protocol::ReplyRef call, Result<Bytes>&& result);

  NodeContext& node_;
  TakenCommands& taken_;
  OpenAnswers& answers_;
  EffectPerformer& performer_;
  LoopOutput& output_;
  const StopWorkers how_;
  Phase phase_ = Phase::saving;
  Time deadline_{};
  Time next_timeout_ = kNever;
  protocol::Effects effects_{};
  LegacyKeeper legacy_{};
};

}  // namespace processhub::runtime
