// Virtual time: tasks run in the order of their due time, equal ones in the order they were added.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "processhub/time.hpp"
#include "transport/sim/machine/sim_rng.hpp"

namespace processhub::sim {

class Scheduler {
 public:
  using Task = std::function<void()>;

  Time now() const { return now_; }
  void at(Time when, Task task);
  void after(Duration delay, Task task) { at(now_ + delay, std::move(task)); }
  /// Runs the next task if it is due by `limit`; false (and time stands at `limit`) if there is none.
  bool run_next(Time limit);
  void run_until(Time limit) {
    while (run_next(limit)) continue;
  }
  std::uint64_t executed() const { return executed_; }

 private:
  Time now_{};
  std::uint64_t executed_ = 0;
  std::map<Time, std::vector<Task>> tasks_{};  ///< a large cluster has many for each microsecond
  std::size_t next_ = 0;                       ///< of the first ones: those before have run
};

/// Tasks of one simulated process: they stand still while it is paused, and are gone with it.
class ProcessTasks {
 public:
  ProcessTasks(Scheduler& scheduler, Rng& rng) : scheduler_(scheduler), rng_(rng) {}
  ~ProcessTasks() { *alive_ = false; }
  ProcessTasks(const ProcessTasks&) = delete;
  ProcessTasks& operator=(const ProcessTasks&) = delete;

  void after(Duration delay, std::function<void()> task);
  void pause() { paused_ = true; }
  void resume();
  void clear();

 private:
  Scheduler& scheduler_;
  Rng& rng_;
  std::vector<std::function<void()>> held_{};
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  bool paused_ = false;
};

}  // namespace processhub::sim
