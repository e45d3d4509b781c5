// ReadyWorkers: the idle workers that the messages of one frame have made runnable. The loop schedules them
// together, which takes the pool's lock once and wakes one thread. Loop thread.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <utility>
#include <vector>

#include "core/worker/executor.hpp"

namespace processhub::runtime {

class ReadyWorkers {
 public:
  /// `answers`: how many of the workers are expected to answer in their turn.
  using Schedule = std::function<void(std::span<CellPtr> workers, std::size_t answers)>;
  explicit ReadyWorkers(Schedule schedule) : schedule_(std::move(schedule)) {}

  /// No lock may be held.
  void add(CellPtr&& worker, bool will_answer) {
    workers_.push_back(std::move(worker));
    answers_ += will_answer ? 1 : 0;
    if (workers_.size() == kMost) schedule();
  }
  void schedule() {
    if (workers_.empty()) return;
    schedule_(workers_, std::exchange(answers_, 0));
    workers_.clear();
  }

 private:
  /// The pool begins with these while the loop fills the next mailboxes.
  static constexpr std::size_t kMost = 128;

  const Schedule schedule_;
  std::vector<CellPtr> workers_{};
  std::size_t answers_ = 0;
};

}  // namespace processhub::runtime
