// NodeContext: what the loop of a node shares with the threads that submit work to it. Everything that it
// refers to outlives it.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <string>

#include "core/node/commands.hpp"
#include "core/node/environment.hpp"
#include "core/node/inline_answers.hpp"
#include "core/worker/worker_engine.hpp"
#include "processhub/transport.hpp"

namespace processhub::runtime {

struct NodeContext {
  /// The limit for the bodies of the messages in the command queue.
  static constexpr std::size_t kQueueBytes = 128U << 20;

  const HubConfig& config;
  protocol::Core& core;  ///< other threads than the loop use only direct_calls()
  Transport& transport;  ///< other threads than the loop use only wake()
  NodeProcess& process;
  CallbackRunner& callbacks;
  const CurrentSubscriptions& subscriptions;
  protocol::TapSink* tap = nullptr;
  bool records_spans = false;
  NodeProbe* probe = nullptr;
  WorkerEngine* workers = nullptr;  ///< set before the loop starts
  PriorityProxy* proxy = nullptr;   ///< the same; the simulator has none
  /// Passes an update to the writer of `registry_file`; empty: there is none. Set before the loop starts.
  std::function<void(protocol::RegistryUpdate&&)> save_registry{};

  Commands commands{process, config.command_queue, kQueueBytes};
  LoopTraffic traffic{};
  InlineAnswers inline_answers{};
  std::atomic<Time> sleeps_until{};  ///< zero while the loop works
  /// The answer to commands that come too late. It is written before `commands` is closed.
  Error stopped{ErrorCode::stopped, "the hub stopped"};
};

}  // namespace processhub::runtime
