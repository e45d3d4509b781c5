#include "transport/sim/node/sim_loop.hpp"

namespace processhub::sim {

void SimLoop::boot() {
  turn_due_ = false;
  ++alarm_;
  alarm_at_ = kNever;
}

void SimLoop::end() { ++alarm_; }

void SimLoop::wake() {
  const auto& process = machine_.process;
  if (turn_due_ || !process.up()) return;
  turn_due_ = true;
  const auto delay = slowness_ + machine_.rng.between(Duration(0), machine_.faults.turn_delay_max);
  machine_.scheduler.after(delay, [this, life = process.lives()] {
    if (life != machine_.process.lives()) return;
    turn_due_ = false;
    if (machine_.process.up()) turn_();
  });
}

void SimLoop::arm(Time deadline) {
  if (deadline == alarm_at_) return;
  alarm_at_ = deadline;
  const auto number = ++alarm_;
  if (deadline == kNever) return;
  machine_.scheduler.at(machine_.clock.when(deadline), [this, number] {
    if (number != alarm_) return;
    alarm_at_ = kNever;
    wake();
  });
}

void SimLoop::clock_jumped() {
  alarm_at_ = kNever;  // what was armed by the old clock is due earlier
  wake();
}

}  // namespace processhub::sim
