#include "transport/sim/machine/sim_scheduler.hpp"

#include <algorithm>
#include <utility>

namespace processhub::sim {

void Scheduler::at(Time when, Task task) { tasks_[std::max(when, now_)].push_back(std::move(task)); }

bool Scheduler::run_next(Time limit) {
  const auto first = tasks_.begin();
  if (first == tasks_.end() || first->first > limit) {
    now_ = std::max(now_, limit);
    return false;
  }
  now_ = first->first;
  const auto task = std::move(first->second[next_]);
  if (++next_ == first->second.size()) {
    tasks_.erase(first);
    next_ = 0;
  }
  ++executed_;
  task();
  return true;
}

void ProcessTasks::after(Duration delay, std::function<void()> task) {
  scheduler_.after(delay, [this, alive = alive_, task = std::move(task)]() mutable {
    if (!*alive) return;
    if (paused_) {
      held_.push_back(std::move(task));
    } else {
      task();
    }
  });
}

void ProcessTasks::resume() {
  paused_ = false;
  auto held = std::exchange(held_, {});
  // The loop gets the processor first: an executor checks that the loop lives before it starts a turn.
  for (auto& task : held) after(rng_.between(Duration(100), Duration(500)), std::move(task));
}

void ProcessTasks::clear() {
  held_.clear();
  *alive_ = false;
  alive_ = std::make_shared<bool>(true);
}

}  // namespace processhub::sim
