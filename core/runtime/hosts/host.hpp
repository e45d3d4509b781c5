// Host: one host as its node sees it: a run queue of workers, a thread that runs their turns, and the process
// that has their objects. The process is started when a worker needs it, also after a crash, and ends when it
// has been empty for a while.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "core/base/mutex.hpp"
#include "core/runtime/hosts/host_session.hpp"
#include "core/worker/worker_counters.hpp"

namespace processhub::runtime {

class Host {
 public:
  struct Setup {
    HostSystem& system;
    WorkerEngine& engine;
    const HubConfig& config;
    HostCommand command{};
    std::string type{};
    std::string child{};  ///< empty: all children of the type share it
    /// As in HostSession::Owner.
    std::function<bool(const std::string& id)> isolate{};
    /// It has been unused for a while, and may be closed.
    std::function<void()> retire{};
    std::atomic<std::uint64_t>& deaths;  ///< of all hosts
  };
  /// Throws std::system_error.
  explicit Host(Setup setup);

  // -- any thread
  void schedule(CellPtr cell);
  /// The thread ends the process and returns. A step that is under way gets half of shutdown_timeout.
  void close();
  HostInfo info() const;
  /// 0: it has no process.
  int pid() const {
    const LockGuard lock(mutex_);
    return info_.pid;
  }
  /// The workers that belong here, with or without an object.
  std::atomic<std::uint32_t> seats{0};

  // -- its thread
  void run();
  /// Starts the process if there is none. Throws if that fails.
  std::shared_ptr<HostSession> session();

 private:
  CellPtr next_cell();
  void wait();
  void check_session();
  void count_death(const std::string& cause);
  void start_session();
  void check_step() const;
  std::string name() const;

  const Setup setup_;
  const std::unique_ptr<HostPoller> poller_;
  std::atomic<bool> others_wait_{false};  ///< the queue is not empty

  mutable Mutex mutex_{};
  std::deque<CellPtr> queue_ PH_GUARDED_BY(mutex_){};
  bool is_asleep_ PH_GUARDED_BY(mutex_) = false;
  SteadyTime closed_at_ PH_GUARDED_BY(mutex_) = SteadyTime::max();
  HostInfo info_ PH_GUARDED_BY(mutex_);

  // Of the thread.
  std::shared_ptr<HostSession> session_{};
  SteadyTime started_at_{};
  SteadyTime next_start_{};
  std::string start_error_{};             ///< reported again until next_start_
  std::uint32_t unexplained_deaths_ = 0;  ///< in a row
};

}  // namespace processhub::runtime
