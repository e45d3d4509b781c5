// ThreadExecutor: runs the turns of a hub's workers on a pool of threads, and gives each dedicated worker a
// thread of its own, and each hosted worker to the thread of its host. Its timer thread also watches for
// handlers that do not return, and replaces their threads.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/clock.hpp"
#include "core/base/mutex.hpp"
#include "core/base/thread_roster.hpp"
#include "core/runtime/executors/backlog.hpp"
#include "core/runtime/executors/blocking_pool.hpp"
#include "core/runtime/executors/stuck_watch.hpp"
#include "core/runtime/executors/worker_pool.hpp"
#include "core/runtime/executors/worker_profile.hpp"
#include "core/runtime/executors/worker_timers.hpp"
#include "core/runtime/hosts/host_pool.hpp"
#include "core/worker/worker_engine.hpp"

namespace processhub::runtime {

class ThreadExecutor final : public WorkerExecutor {
 public:
  explicit ThreadExecutor(const HubConfig& config);

  /// Starts the threads. `engine` owns this executor.
  void run(WorkerEngine& engine);
  /// Ends the engine and the threads. A thread that does not return within shutdown_timeout is left behind.
  void shut_down();
  /// Any thread. Walks all mailboxes.
  WorkerLoad load() const;
  /// Any thread.
  std::vector<StuckWorker> stuck() const;
  HostPool& hosts() { return hosts_; }
  WorkerProfile& profile() { return profile_; }
  std::vector<WorkerTimer> timers_of(std::uint64_t serial) { return timers_.of_worker(serial); }

  // -- WorkerExecutor
  Time now() const override { return boot_now(); }
  Time rough_now() const override {
    return coarse_monotonic_now() + suspended_for_.load(std::memory_order_relaxed);
  }
  SteadyTime steady_now() const override { return std::chrono::steady_clock::now(); }
  std::chrono::system_clock::time_point wall_now() const override { return std::chrono::system_clock::now(); }
  void schedule(CellPtr cell) override;
  void schedule_all(std::span<CellPtr> cells) override;
  void schedule_again(CellPtr cell, const Runner& runner) override;
  void arm(const WorkerTimer& timer) override { timers_.arm(timer); }
  void disarm(const WorkerTimer& timer) override { timers_.disarm(timer); }
  bool run_blocking(std::function<void()> work) override {
    return blocking_.post(std::move(work), engine_->shared_from_this());
  }
  std::uint64_t random_bits() override;
  bool let_mail_gather(const WorkerCell& cell, const Runner& runner) override;
  void on_mail_piling_up() override { pool_.rescue_own(); }
  void abandon(const Runner& runner) override;
  void prepare_thread() override;
  void on_turn_begin(const WorkerCell& cell) override { profile_.begin_turn(cell, own_cpu_clock()); }
  void on_turn_end(const WorkerCell& cell, std::uint32_t messages) override {
    profile_.end_turn(cell, own_cpu_clock(), messages);
  }
  const WorkerClass* hosted_class(const WorkerClass& real) override { return hosts_.proxy_of(real); }

 private:
  using Clock = std::chrono::steady_clock;

  void read_clocks();
  bool is_busy(const WorkerCell& cell) const;

  /// What the timer thread last saw of one run queue.
  struct Lane {
    std::shared_ptr<WorkerThread> owner{};  ///< null: its thread was replaced, and the next has yet to start
    WorkerThread::Call call{};
    SteadyTime since{};
  };

  void spawn_pool_thread(std::uint32_t lane);
  void replace_pool_thread(std::uint32_t lane);
  bool spawn_missing_threads();
  void run_pool_thread(std::uint32_t lane, ThreadRoster::Id thread);
  bool hand_to_own_thread(const CellPtr& cell, const Runner& runner);
  void run_dedicated_thread(const CellPtr& cell, ThreadRoster::Id thread);
  void leave_stuck_behind();

  // -- the timer thread
  Clock::duration watch(SteadyTime now);
  bool watch_lane(std::uint32_t index, SteadyTime now);
  void find_stuck(SteadyTime now);
  void measure_backlogs();
  void follow_wall_clock();

  WorkerEngine* engine_ = nullptr;
  WorkerPool pool_;
  BlockingPool blocking_;
  WorkerTimers timers_{};
  ThreadRoster roster_{};
  HostPool hosts_;
  WorkerProfile profile_{};

  // Of the timer thread.
  std::vector<Lane> lanes_;
  std::optional<StuckWatch> handlers_{};
  Backlog backlog_{};
  SteadyTime handlers_due_{};
  SteadyTime mailboxes_due_{};
  /// Of the wall clock over the steady one, since the store timers last fired.
  std::optional<std::chrono::nanoseconds> least_wall_lead_{};

  // What the timer thread has found.
  std::atomic<std::uint32_t> replaced_threads_{0};
  std::atomic<Duration> suspended_for_{};  ///< how far now() is ahead of the monotonic clock
  mutable Mutex found_mutex_{};
  std::pair<Duration, std::string> behind_ PH_GUARDED_BY(found_mutex_){};  ///< the longest wait, and whose
  std::vector<StuckWorker> stuck_ PH_GUARDED_BY(found_mutex_){};
  std::uint32_t stuck_threads_ PH_GUARDED_BY(found_mutex_) =
      0;  ///< also those whose worker has been replaced
};

/// Owns a WorkerEngine on a ThreadExecutor. Its destructor ends every worker at once, without on_stop.
class WorkerHost {
 public:
  WorkerHost(const HubConfig& config, WorkerEngine::Options options, WorkerEvents& events);
  ~WorkerHost() { threads().shut_down(); }
  WorkerHost(const WorkerHost&) = delete;
  WorkerHost& operator=(const WorkerHost&) = delete;

  WorkerEngine* operator->() const { return engine_.get(); }
  WorkerEngine& engine() const { return *engine_; }
  ThreadExecutor& threads() const { return static_cast<ThreadExecutor&>(engine_->executor()); }

 private:
  const std::shared_ptr<WorkerEngine> engine_;
};

}  // namespace processhub::runtime
