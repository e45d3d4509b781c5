// HubCore: the hub as a function of time and events. It owns no thread, socket or clock, and only routes
// events to parts that each own their state. One driver at a time calls it: the loop thread in a program, the
// scheduler in the simulator.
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
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/effect.hpp"
#include "core/protocol/event.hpp"
#include "core/protocol/identity.hpp"
#include "core/protocol/published.hpp"
#include "processhub/config.hpp"
#include "processhub/hub.hpp"
#include "processhub/strategy_catalog.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

class DirectCalls;
class TapSink;
struct Meters;
struct Parts;

class HubCore {
 public:
  HubCore(Identity identity, HubConfig config, StrategySet strategies);
  ~HubCore();

  void start(Time now, Effects& fx);
  void step(Time now, Event&& event, Effects& fx);
  /// `slice`: children looked at by each part. A driver that measures its turns makes it smaller.
  bool run(Time now, Effects& fx, std::size_t slice = kSlice);
  void flush(Time now, Effects& fx);
  Time next_deadline() const;
  /// False: this turn has only moved calls and answers, so the registry and the members are unchanged.
  bool kept_house() const;
  /// No turn of a worker may start later, by the clock that gives `now`. Changes with every call above.
  Time turns_until() const;

  std::vector<RegistryChange> take_registry_changes();
  std::optional<ClusterSnapshot> take_cluster_change();
  HubStats stats() const;
  const Meters& meters();
  NodeId self() const;
  /// Who is shown every message from now on; null: nobody. Outlives this or is taken back.
  void set_tap(TapSink* tap);

  /// Any thread may use it.
  DirectCalls& direct_calls();
  /// The part of next_deadline() that other threads lower.
  Time direct_deadline() const;
  /// At the node's end: who in this process still waits for an answer.
  std::vector<CallAnswer> abandon_calls();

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
