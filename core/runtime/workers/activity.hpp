// Activity: what a worker has only while it has something to do: its mail, its turn, who waits for it. Most
// workers of a node are idle, and share a few of these, which then stay in a cache. For the locks see
// worker_cell.hpp.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/spin.hpp"
#include "core/protocol/effect.hpp"
#include "core/protocol/event.hpp"
#include "core/runtime/workers/caller_reply.hpp"
#include "core/runtime/workers/mailbox.hpp"

namespace processhub::runtime {

struct Runner;

/// How a worker's life is about to end, and why.
struct Ending {
  protocol::WorkerExit exit = protocol::WorkerExit::stopped;
  std::string why{};
};

struct Activity {
  /// Written for each message that is handled. Turn lock.
  struct alignas(128) Turn {
    SpinLock lock{};
    bool in_user_code = false;
    MailQueue batch{};                       ///< what it took from the mailbox
    std::atomic<std::uint32_t> messages{0};  ///< of the batch, as the next one: a hint for others
    std::atomic<std::uint32_t> weight{0};
    std::shared_ptr<CallerReply> answering{};          ///< the call in its handler
    std::vector<std::shared_ptr<CallerReply>> owed{};  ///< of handlers that kept their Reply
    std::unique_ptr<Ending> ending{};                  ///< turn
  };

  // -- shard lock; written for each message that is sent, so far from the turn: caches fetch lines in pairs
  MailQueue inbox{};
  const Runner* runner = nullptr;  ///< while running; null: a thread that delivered to an inline handler
  std::chrono::steady_clock::time_point stop_deadline{};
  std::shared_ptr<const Bytes> first_state{};  ///< what it is started with, until its turn loads it
  bool large_batch = false;                    ///< its turn took half a mailbox or more
  bool saving = false;                         ///< in save_state, to be frozen
  std::atomic<protocol::effect::Teardown>
      teardown{};  ///< set before the worker is stopping; its turn reads it
  Turn turn{};

  /// Between two turns: nothing is lost if another worker gets it.
  bool is_over() const {
    return inbox.empty() && !first_state && turn.owed.empty() && !turn.ending &&
           stop_deadline == decltype(stop_deadline){} &&
           teardown.load(std::memory_order_relaxed) == protocol::effect::Teardown::full;
  }
};

/// Those that are over, for the next workers.
class ActivityStock {
 public:
  std::unique_ptr<Activity> take() {
    if (spare_.empty()) return std::make_unique<Activity>();
    auto last = std::move(spare_.back());
    spare_.pop_back();
    return last;
  }
  void put(std::unique_ptr<Activity> over) {
    if (spare_.size() < kKept) spare_.push_back(std::move(over));
  }

 private:
  static constexpr std::size_t kKept = 64;
  std::vector<std::unique_ptr<Activity>> spare_{};
};

}  // namespace processhub::runtime
