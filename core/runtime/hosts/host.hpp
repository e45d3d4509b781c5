// Host: one host as its node sees it: a run queue of workers, a thread that runs their turns, and the process
// that has their objects. A worker that needs a new object waits until the process is ready, so a failed
// start of the process is never the worker's failure.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/runtime/hosts/host_launcher.hpp"
#include "core/runtime/hosts/host_session.hpp"
#include "core/worker/worker_counters.hpp"

namespace processhub::runtime {

class Host;

/// What a Host reports to its pool, and asks of it. Called on the host's thread.
class HostOwner {
 public:
  virtual ~HostOwner() = default;
  virtual void on_state_changed(const Host& host) = 0;
  /// It has been unused for a while, and may be closed.
  virtual void on_unused(const Host& host) = 0;
  virtual void on_death() = 0;
  /// The name of a file that differs from the one that the node has started with; empty: none does.
  virtual std::string find_replaced(const Host& host, const std::vector<host::CodeFile>& files) = 0;
  /// Gives a worker without an object to another host of its type. False: none is ready.
  virtual bool move_to_ready_host(const Host& from, const CellPtr& cell) = 0;
  /// As in HostSession::Owner.
  virtual bool isolate(const Host& from, const std::string& child) = 0;
  virtual std::uint32_t count_death_of(const std::string& child) = 0;
};

class Host final : private HostSession::Owner {
 public:
  struct Setup {
    HostSystem& system;
    WorkerEngine& engine;
    const HubConfig& config;
    HostOwner& owner;
    HostCommand command{};
    bool is_foreign = false;  ///< the command is host_command
    std::string type{};
    std::string child{};       ///< empty: children of the type share it
    std::uint32_t number = 0;  ///< among the shared hosts of the type
    bool is_kept = false;      ///< it runs also without workers
  };
  enum class State : std::uint8_t {
    unstarted,  ///< it has not been ready yet, and no start has failed
    ready,
    restarting,
    slow,     ///< it is kept, and has been restarting for a while
    failing,  ///< its last start has failed
  };

  /// `started`: null, or a process that has sent its hello. Throws std::system_error.
  Host(Setup setup, std::unique_ptr<HostConnection> started);

  // -- any thread
  const Setup& setup() const { return setup_; }
  State state() const { return state_; }
  /// Its workers go to another host of the type, if one is ready.
  bool is_late() const { return state() >= State::slow; }
  void schedule(CellPtr cell);
  /// The thread ends the process and returns. A step that is under way gets half of shutdown_timeout.
  void close();
  HostInfo info() const;
  /// The code of this child has been running for a while.
  bool is_held_by(const std::string& child) const {
    const LockGuard lock(mutex_);
    return info_.running == child;
  }
  /// The same for any child, which may have been stopped since.
  bool is_held() const { return !is_held_by({}); }
  /// 0: it has no process.
  int pid() const {
    const LockGuard lock(mutex_);
    return info_.pid;
  }
  /// The workers that belong here, with or without an object.
  std::atomic<std::uint32_t> seats{0};

  // -- its thread
  void run();
  /// Null while no process is ready.
  std::shared_ptr<HostSession> session() const { return session_ && !session_->death() ? session_ : nullptr; }
  /// The worker gets its next turn when a process is ready, here or in another host.
  void hold(const CellPtr& cell) { held_.emplace(cell->serial(), cell); }

 private:
  // -- HostSession::Owner
  std::string name() const override;
  bool is_shared() const override { return setup_.child.empty(); }
  bool isolate(const std::string& child) override { return setup_.owner.isolate(*this, child); }
  std::uint32_t count_death_of(const std::string& child) override {
    return setup_.owner.count_death_of(child);
  }
  void on_blocked(std::string_view child, std::uint32_t threads) override;
  void on_death(const std::string& cause) override;

  CellPtr next_cell();
  void run_turn(CellPtr cell, const Runner& runner);
  void wait();
  void wait_for_start();
  void advance_start(bool is_readable);
  void begin_session(std::unique_ptr<HostConnection> connection);
  void check_session();
  void check_held();
  void check_step(SteadyTime::duration time);
  void set_state(State state);

  const Setup setup_;
  const std::unique_ptr<HostPoller> poller_;
  std::atomic<State> state_{State::unstarted};
  std::atomic<bool> others_wait_{false};  ///< the queue is not empty

  mutable Mutex mutex_{};
  std::deque<CellPtr> queue_ PH_GUARDED_BY(mutex_){};
  bool is_asleep_ PH_GUARDED_BY(mutex_) = false;
  SteadyTime closed_at_ PH_GUARDED_BY(mutex_) = SteadyTime::max();
  HostInfo info_ PH_GUARDED_BY(mutex_);

  // Of the thread.
  HostLauncher launcher_;
  std::unique_ptr<HostConnection> started_;  ///< until the thread runs
  std::shared_ptr<HostSession> session_{};
  std::map<std::uint64_t, CellPtr> held_{};  ///< by serial
  SteadyTime check_held_at_{};
  SteadyTime lost_at_{};                 ///< its last process
  const WorkerCell* running_ = nullptr;  ///< whose turn it is
  bool is_step_shown_ = false;           ///< in `info_`
};

}  // namespace processhub::runtime
