// HubCore: the hub as a function of time and events. It owns no thread, socket or clock, and only routes
// events to parts that each own their state. NodeLoop (core/node) drives it, in a program and in the
// simulator.
//
//   core.start(now, fx);                      // once, after the addresses are bound
//   for (;;) {
//     ... core.step(now, event, fx) for what arrived ...; perform fx after each or after a few
//     bool more = core.run(now, fx);          // a bounded slice (about `slice` units) of queued and due work
//     core.flush(now, fx);                    // end of a turn: messages for peers go out, batched
//     perform(fx); publish core.take_registry_changes() and core.take_cluster_change();
//     wait for traffic until core.next_deadline(), or not at all if `more`
//   }
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/protocol/effect.hpp"
#include "core/protocol/event.hpp"
#include "core/protocol/identity.hpp"
#include "core/protocol/published.hpp"
#include "core/protocol/registry/file/registry_update.hpp"
#include "processhub/config.hpp"
#include "processhub/hub.hpp"
#include "processhub/strategy_catalog.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

class DirectCalls;
class EventBudget;
class PublishGate;
class TapSink;
struct Meters;
struct Parts;

/// What a driver uses of a core. The tests of the simulator's checkers drive faulty stand-ins through it.
class Core {
 public:
  virtual ~Core() = default;
  virtual void start(Time now, Effects& fx) = 0;
  virtual void step(Time now, Event&& event, Effects& fx) = 0;
  /// `slice`: children looked at by each part. A driver that measures its turns makes it smaller.
  virtual bool run(Time now, Effects& fx, std::size_t slice) = 0;
  virtual void flush(Time now, Effects& fx) = 0;
  virtual Time next_deadline() const = 0;
  /// False: this turn has only moved calls and answers, so the registry and the members are unchanged.
  virtual bool kept_house() const = 0;
  /// False: the next commands could overtake a broadcast, which further turns have to finish first.
  virtual bool takes_commands() const { return true; }
  /// No turn of a worker may start later, by the clock that gives `now`. Changes with every call above.
  virtual Time turns_until() const = 0;

  virtual std::vector<RegistryChange> take_registry_changes() = 0;
  virtual std::optional<ClusterSnapshot> take_cluster_change() = 0;
  /// What is to be written to `registry_file` now. `is_last`: the node stops, so no change may wait.
  virtual std::optional<RegistryUpdate> take_registry_update(bool /*is_last*/) { return std::nullopt; }
  virtual HubStats stats() const = 0;
  virtual const Meters& meters() = 0;
  /// Who is shown every message from now on; null: nobody. Outlives this or is taken back.
  virtual void set_tap(TapSink* tap) = 0;

  /// Any thread may use it.
  virtual DirectCalls& direct_calls() = 0;
  /// Any thread may use it. Null: events have no limit.
  virtual EventBudget* event_budget() { return nullptr; }
  /// Any thread may use it. Null: no publication is refused.
  virtual const PublishGate* publish_gate() { return nullptr; }
  /// The part of next_deadline() that other threads lower.
  virtual Time direct_deadline() const = 0;
  /// For a node that shuts down, instead of run(): ends the calls that have timed out. Returns the next
  /// timeout.
  virtual Time expire_calls(Time now, Effects& fx) = 0;
  /// For a node that shuts down, instead of step(): ends a direct call that the loop has adopted. It ignores
  /// any other call.
  virtual void end_adopted_call(ReplyRef call, Result<Bytes>&& result, Effects& fx) = 0;
  /// For a node that shuts down, instead of step(): an event or publication that it has accepted, or a count
  /// of losses.
  virtual void step_at_end(Event&& /*event*/, Effects& /*fx*/) {}
  /// At the node's end: passes the waiting events to their handlers, or makes dead letters of them.
  virtual void end_events(Effects& /*fx*/) {}
  /// At the node's end: who in this process still waits for an answer.
  virtual std::vector<CallAnswer> abandon_calls() = 0;
};

class HubCore final : public Core {
 public:
  HubCore(Identity identity, HubConfig config, StrategySet strategies);
  ~HubCore() override;

  void start(Time now, Effects& fx) override;
  void step(Time now, Event&& event, Effects& fx) override;
  bool run(Time now, Effects& fx, std::size_t slice) override;
  void flush(Time now, Effects& fx) override;
  Time next_deadline() const override;
  bool kept_house() const override;
  bool takes_commands() const override;
  Time turns_until() const override;
  std::vector<RegistryChange> take_registry_changes() override;
  std::optional<ClusterSnapshot> take_cluster_change() override;
  std::optional<RegistryUpdate> take_registry_update(bool is_last) override;
  HubStats stats() const override;
  const Meters& meters() override;
  void set_tap(TapSink* tap) override;
  DirectCalls& direct_calls() override;
  EventBudget* event_budget() override;
  const PublishGate* publish_gate() override;
  Time direct_deadline() const override;
  Time expire_calls(Time now, Effects& fx) override;
  void end_adopted_call(ReplyRef call, Result<Bytes>&& result, Effects& fx) override;
  void step_at_end(Event&& event, Effects& fx) override;
  void end_events(Effects& fx) override;
  std::vector<CallAnswer> abandon_calls() override;

  bool run(Time now, Effects& fx) { return run(now, fx, kSlice); }
  NodeId self() const;
  /// For tests and tools: read-only access to the parts.
  const Parts& parts() const { return hub_; }

 private:
  struct Wired;
  void begin(Time now, Effects& fx);
  bool keep_house(std::size_t slice);

  const std::unique_ptr<Wired> wired_;
  Parts& hub_;
  mutable std::optional<Time> control_deadline_{};  ///< as of the last housekeeping
};

}  // namespace processhub::protocol
