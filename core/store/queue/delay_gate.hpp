// DelayGate: admits one kind of work by the expected delay of its queue. RequestQueue publishes the delay,
// and any thread asks, without a lock.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "core/api/overload.hpp"
#include "core/api/queue_delay.hpp"
#include "processhub/result.hpp"
#include "processhub/time.hpp"

namespace processhub::store {

class DelayGate {
 public:
  /// As in QueueDelay. No `waiting`: there is no backlog.
  void publish(Duration waiting, Duration service) {
    if (waiting == waiting_.load(kRelaxed)) return;
    waiting_.store(waiting, kRelaxed);
    service_.store(service, kRelaxed);
    if (waiting == Duration(0)) outlasted_.store({}, kRelaxed);
  }

  Result<void> admit(Duration patience) {
    const QueueDelay delay{waiting_.load(kRelaxed), service_.load(kRelaxed), outlasted_.load(kRelaxed)};
    if (delay.waiting == Duration(0) || delay.admits(patience)) return {};
    if (delay.exceeds(patience) && patience > delay.outlasted) outlasted_.store(patience, kRelaxed);
    refused_.fetch_add(1, kRelaxed);
    return store_overload("it would take about " +
                          std::to_string((delay.waiting + delay.service) / std::chrono::milliseconds(1)) +
                          " ms to answer");
  }

  std::uint64_t refused() const { return refused_.load(kRelaxed); }

 private:
  static constexpr auto kRelaxed = std::memory_order_relaxed;

  std::atomic<Duration> waiting_{};
  std::atomic<Duration> service_{};
  std::atomic<Duration> outlasted_{};
  std::atomic<std::uint64_t> refused_{0};
};

}  // namespace processhub::store
