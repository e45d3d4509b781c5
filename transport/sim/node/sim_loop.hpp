// The loop of a simulated node: events that wait for a turn, and when the next turn comes. An event wakes it,
// and so does the deadline of its core.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>

#include "core/protocol/event.hpp"
#include "transport/sim/machine/sim_faults.hpp"
#include "transport/sim/node/sim_process.hpp"

namespace processhub::sim {

class SimLoop {
 public:
  struct Machine {
    Scheduler& scheduler;
    const Faults& faults;
    Rng& rng;
    const SimProcess& process;
    const SimClock& clock;
  };

  SimLoop(Machine machine, std::function<void()> turn) : machine_(machine), turn_(std::move(turn)) {}

  void boot();
  void end();

  void deliver(protocol::Event event);
  const std::deque<protocol::Event>& inbox() const { return inbox_; }
  /// The batch of the last event, or of a new one, for one more message.
  template <class E>
  auto& open_batch() {
    const auto* last = inbox_.empty() ? nullptr : get_if<E>(&inbox_.back());
    if (last == nullptr || last->batch.full()) deliver(E{});
    return get<E>(inbox_.back()).batch;
  }
  /// The first event; there must be one.
  protocol::Event take();

  /// A turn comes soon, if the process is up.
  void wake();
  /// A turn comes when the machine's clock shows this; the deadline before counts no more.
  void arm(Time deadline);
  void clock_jumped();
  /// From now on a turn begins this much later.
  void slow(Duration slowness) { slowness_ = slowness; }
  Duration slowness() const { return slowness_; }

 private:
  Machine machine_;
  std::function<void()> turn_;
  std::deque<protocol::Event> inbox_{};
  Duration slowness_{};
  bool turn_due_ = false;
  std::uint64_t alarm_ = 0;  ///< those with an earlier number do nothing
  Time alarm_at_ = kNever;
};

}  // namespace processhub::sim
