// WorkerProfile: how much CPU time and how many messages each worker takes. It costs two system calls a turn,
// so it runs only while a window is open. Any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <ctime>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/cpu_clock.hpp"
#include "core/base/mutex.hpp"
#include "core/worker/worker_engine.hpp"

namespace processhub::runtime {

class WorkerProfile {
 public:
  struct Usage {
    std::string id{};
    std::string type{};
    std::chrono::nanoseconds cpu{};
    std::uint64_t messages = 0;
    std::uint64_t waiting = 0;
    std::optional<std::uint64_t> state_bytes{};
  };
  struct Window {
    Duration length{};
    std::vector<Usage> workers{};  ///< those that were busy, have mail, or whose state was measured
  };

  /// Each watcher has a window of its own. `measures_states`: the workers encode their states on their next
  /// turn, and the window has the sizes. False: too many are open.
  bool open_window(WorkerEngine& engine, std::uint64_t watcher, bool measures_states);
  /// Empty if that watcher has none.
  Window close_window(WorkerEngine& engine, std::uint64_t watcher);
  /// Closes the windows that watchers have abandoned.
  void expire(WorkerEngine& engine);

  void begin_turn(const WorkerCell& cell, clockid_t thread);
  void end_turn(const WorkerCell& cell, clockid_t thread, std::uint32_t messages);

 private:
  struct OpenTurn {
    clockid_t clock{};  ///< of its thread, or of its host
    std::chrono::nanoseconds counted{};
  };
  using TurnKey = std::pair<std::uint64_t, clockid_t>;  ///< a serial and a thread
  struct OpenWindow {
    Time began{};
    std::map<std::uint64_t, Usage> usage{};  ///< by serial

    Usage& usage_of(const WorkerCell& cell);
  };

  /// Adds the time since the last count to every window.
  void count(std::uint64_t serial, OpenTurn& turn) PH_REQUIRES(mutex_);
  void count_open_turns() PH_REQUIRES(mutex_);
  void stop_if_unwatched(WorkerEngine& engine) PH_REQUIRES(mutex_);
  void find_open_turns(WorkerEngine& engine);
  void measure_states(WorkerEngine& engine, std::uint64_t watcher);
  static void add_mailboxes(WorkerEngine& engine, OpenWindow& window);

  Mutex mutex_{};
  std::map<std::uint64_t, OpenWindow> windows_ PH_GUARDED_BY(mutex_){};  ///< by watcher
  std::map<TurnKey, OpenTurn> open_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
