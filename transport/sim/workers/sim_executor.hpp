// SimExecutor: runs the turns and timers of a WorkerEngine in virtual time, on the simulator's one thread.
// User code takes no virtual time, so a turn that is to take long is suspended at its beginning instead.
// With the fault option `hosts`, SimHosts runs the turns of hosted workers.
//
// In the simulator's own tests some types misbehave here: "broken" never starts, "picky" cannot be prepared,
// "slow" takes 400 ms to start and to stop, "stuck" never returns from on_stop, and "endless" stays in
// save_state until the freeze is cancelled.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "core/worker/worker_turn.hpp"
#include "transport/sim/machine/sim_faults.hpp"
#include "transport/sim/machine/sim_scheduler.hpp"

namespace processhub::sim {

class SimHosts;
struct WorkerLog;

class SimExecutor final : public runtime::WorkerExecutor {
 public:
  struct Options {
    Scheduler& scheduler;
    Rng rng;
    const WorkerFaults& faults;
    std::function<Time()> clock{};  ///< the node's
    bool has_test_types = false;    ///< the types above misbehave
    bool rebuilds_durable = false;  ///< a durable worker is recreated from its record before each turn
    // Hosts need both.
    const HubConfig* config = nullptr;
    WorkerLog* log = nullptr;
  };

  explicit SimExecutor(Options options);
  ~SimExecutor() override;

  /// `engine` owns this executor.
  void run(runtime::WorkerEngine& engine) { engine_ = &engine; }
  /// Ends the engine at once, as kill -9 does. Nothing is reported to the node.
  void kill();
  /// They stand still while the process is paused.
  ProcessTasks& tasks() { return tasks_; }
  /// Lets a worker of the type "endless" return from save_state.
  void end_saving(std::uint64_t serial);

  Time now() const override { return options_.clock(); }
  SteadyTime steady_now() const override { return SteadyTime(options_.scheduler.now()); }
  std::chrono::system_clock::time_point wall_now() const override {
    return std::chrono::system_clock::time_point(options_.scheduler.now());
  }
  void schedule(runtime::CellPtr cell) override;
  void arm(const runtime::WorkerTimer& timer) override;
  void disarm(const runtime::WorkerTimer& timer) override { timers_.erase(timer); }
  std::uint64_t random_bits() override { return options_.rng.next(); }
  bool run_blocking(std::function<void()> work) override;
  const WorkerClass* hosted_class(const WorkerClass& real) override;

 private:
  bool is(const runtime::WorkerCell& cell, std::string_view type) const;
  void take_turn(std::uint64_t serial);
  const char* draw_start_failure(const runtime::WorkerCell& cell);
  Duration draw_stall(runtime::WorkerCell& cell);
  void resume_after(Duration delay, std::uint64_t serial);

  Options options_;
  runtime::WorkerEngine* engine_ = nullptr;
  ProcessTasks tasks_{options_.scheduler, options_.rng};
  runtime::Runner runner_{};
  std::set<runtime::WorkerTimer> timers_{};
  std::map<std::uint64_t, runtime::WorkerTurn> suspended_{};   ///< by serial
  std::map<std::uint64_t, std::function<void()>> blocking_{};  ///< work that has not run, by number
  std::uint64_t last_blocking_ = 0;
  std::unique_ptr<SimHosts> hosts_;  ///< null until a worker needs a host
};

}  // namespace processhub::sim
