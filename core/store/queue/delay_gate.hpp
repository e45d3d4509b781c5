// DelayGate: admits one kind of work by the expected delay of its queue. RequestQueue publishes the delay,
// and any thread asks, without a lock.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "core/api/store_overload.hpp"
#include "processhub/result.hpp"
#include "processhub/time.hpp"

namespace processhub::store {

class DelayGate {
 public:
  /// `waiting`: the time in the queue; zero: there is no backlog. `service`: the time after that.
  void publish(Duration waiting, Duration service) {
    if (waiting == waiting_.load(kRelaxed)) return;
    waiting_.store(waiting, kRelaxed);
    service_.store(service, kRelaxed);
    if (waiting == Duration(0)) outlasted_.store({}, kRelaxed);
  }

  /// A burst may use all of its callers' patience. A backlog that has outgrown it is overload, in which a
  /// long queue adds only latency: until the backlog is gone, such callers are admitted only to a short one.
  Result<void> admit(Duration patience) {
    const auto waiting = waiting_.load(kRelaxed);
    if (waiting == Duration(0)) return {};
    const auto needed = waiting + service_.load(kRelaxed);
    const auto outlasted = outlasted_.load(kRelaxed);
    const bool is_overload = patience <= outlasted + outlasted / 4;
    if (needed <= patience && (!is_overload || waiting <= kStandingDelay)) return {};
    if (needed > patience && patience > outlasted) outlasted_.store(patience, kRelaxed);
    refused_.fetch_add(1, kRelaxed);
    return store_overload("it would take about " + std::to_string(needed / std::chrono::milliseconds(1)) +
                          " ms to answer");
  }

  std::uint64_t refused() const { return refused_.load(kRelaxed); }

 private:
  static constexpr auto kRelaxed = std::memory_order_relaxed;
  static constexpr Duration kStandingDelay = std::chrono::milliseconds(750);

  std::atomic<Duration> waiting_{};
  std::atomic<Duration> service_{};
  std::atomic<Duration> outlasted_{};  ///< the longest patience that this backlog has exceeded
  std::atomic<std::uint64_t> refused_{0};
};

}  // namespace processhub::store
