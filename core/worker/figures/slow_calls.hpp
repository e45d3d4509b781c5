// SlowCalls: the slowest messages of a node, for 30 to 60 seconds. Any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <string>
#include <vector>

#include "core/worker/figures/message_figures.hpp"
#include "processhub/trace.hpp"

namespace processhub::runtime {

class SlowCalls {
 public:
  static constexpr std::size_t kKept = 32;  ///< of each period
  static constexpr std::chrono::seconds kPeriod{30};

  struct Call {
    Time ended{};
    std::string child{};
    std::string type{};
    std::string message{};
    Breakdown times{};
    std::string error{};  ///< its code; empty: none
    Trace trace{};
  };

  /// Takes no lock, so that most messages never build a Call.
  bool would_keep(Duration total, Time now) const {
    return total > fastest_kept_.load(std::memory_order_relaxed) ||
           now >= period_ends_.load(std::memory_order_relaxed);
  }
  void note(Call call);
  std::vector<Call> read(Time now) const;

 private:
  mutable Mutex mutex_{};
  std::vector<Call> current_ PH_GUARDED_BY(mutex_){};  ///< the slowest first
  std::vector<Call> previous_ PH_GUARDED_BY(mutex_){};
  std::atomic<Duration> fastest_kept_{};  ///< zero while there is room
  std::atomic<Time> period_ends_{};
};

}  // namespace processhub::runtime
