// What the code of core/node needs from its surroundings, besides a Transport and a WorkerExecutor. A hub
// implements it with threads (core/runtime), and the simulator in virtual time (transport/sim/node).
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "core/node/message_path.hpp"
#include "core/protocol/hub/hub_core.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

/// Any thread.
class NodeClock {
 public:
  virtual ~NodeClock() = default;
  virtual Time now() const = 0;
};

/// Runs users' callbacks and other work that must not delay the loop. Any thread.
class CallbackRunner {
 public:
  virtual ~CallbackRunner() = default;
  virtual void post(std::function<void()> task) = 0;
};

/// The process in which a node runs. Any thread.
class NodeProcess : public NodeClock {
 public:
  virtual void log(protocol::effect::Log&& line) = 0;
  /// The calling thread has a lower priority than the loop thread.
  virtual bool caller_has_low_priority() const = 0;
  /// Spreads the direct calls of different threads over the shards of the CallTable. Their tokens contain it.
  virtual std::uint32_t caller_stripe() const = 0;
  /// Chooses the child's bucket in LoopTraffic.
  virtual std::uint64_t hash_of(std::string_view id) const = 0;
  struct LocalWorker {
    std::uint64_t serial = 0;  ///< 0: there is none
    bool is_durable = false;
  };
  /// The child's active instance, if the published registry shows it running on this node.
  virtual LocalWorker find_local(std::string_view id, std::uint64_t hash) const = 0;
  /// Shows a message to the tap, the log and the span recorder, which may replace `trace` and `answer`.
  virtual void observe(const OutgoingMessage& message, TracePtr& trace, CallAnswer& answer) = 0;
  /// A worker's message was refused, and the worker does not learn of that.
  virtual void on_lost(std::string_view to, std::string_view message, const Error& why) = 0;
  /// The answer comes back as event::StoreAnswered.
  virtual void ask_store(store::Request&& request) = 0;
};

/// Where the loop makes its results visible to the program. Loop thread.
class LoopOutput {
 public:
  virtual ~LoopOutput() = default;
  /// Takes the core's changes of the registry and the members.
  virtual void publish_views(protocol::Core& core) = 0;
  /// A hook, a user's event, a publication or a client's query. The views already show its cause.
  virtual void notify(protocol::Effect&& effect) = 0;
  virtual LoadSample measure_load() = 0;
};

/// Lets the simulator watch and disturb a node. A hub has none.
class NodeProbe {
 public:
  virtual ~NodeProbe() = default;
  virtual void before_event(const protocol::Event& event) = 0;
  /// It may change the effect.
  virtual void before_effect(protocol::Effect& effect) = 0;
  virtual void after_effect(const protocol::Effect& effect) = 0;
  /// The worker may still refuse the message.
  virtual void before_direct(std::string_view id, std::uint64_t serial,
                             const protocol::PostedMessage& message) = 0;
  /// Here other threads of a real node could run in the middle of a turn.
  virtual void between_phases() = 0;
  /// Asked after each arrival and command, because a turn takes no virtual time.
  virtual bool is_out_of_time() = 0;
};

}  // namespace processhub::runtime
