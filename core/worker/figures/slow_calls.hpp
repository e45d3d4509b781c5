// SlowCalls: the slowest messages of a node, for 30 to 60 seconds. They are ranked with and without their
// time in the mailbox, so that the messages behind a slow handler do not displace it. Any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "core/worker/figures/message_figures.hpp"
#include "processhub/trace.hpp"

namespace processhub::runtime {

class SlowCalls {
 public:
  static constexpr std::size_t kKept = 32;  ///< of each period and ranking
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
  bool would_keep(const Breakdown& times, Time now) const {
    return times.total() > least_total_.load(std::memory_order_relaxed) ||
           times.own() > least_own_.load(std::memory_order_relaxed) ||
           now >= period_ends_.load(std::memory_order_relaxed);
  }
  void note(Call call);
  std::vector<Call> read(Time now) const;

 private:
  using Ranking = std::vector<std::shared_ptr<const Call>>;  ///< the slowest first
  struct Period {
    Ranking by_total{};
    Ranking by_own{};
  };

  /// Returns the time that a later call must exceed: zero while there is room.
  static Duration rank(Ranking& ranking, const std::shared_ptr<const Call>& call,
                       Duration (Breakdown::*time)() const);

  mutable Mutex mutex_{};
  Period current_ PH_GUARDED_BY(mutex_){};
  Period previous_ PH_GUARDED_BY(mutex_){};
  std::atomic<Duration> least_total_{};
  std::atomic<Duration> least_own_{};
  std::atomic<Time> period_ends_{};
};

}  // namespace processhub::runtime
