// WaitingHandlers: the handlers of one worker that have returned or been suspended without an answer.
// `inspect` lists them, and their continuations find their caller here. The worker's turns add and look up;
// any thread may list them, or give an answer.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/api/rights.hpp"
#include "core/base/spin.hpp"
#include "processhub/reply.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

struct WaitingHandler {
  std::uint64_t run = 0;                 ///< as RunningCode::handler
  const std::string* message = nullptr;  ///< lives as long as the worker's class
  Time since{};
  CallerPtr caller{};
};

class WaitingHandlers {
 public:
  /// For a handler of a worker that is not durable. No other run in this process has the same number, so a
  /// timer that outlives its handler never finds the caller of another one.
  std::uint64_t number_run() {
    constexpr std::uint64_t kBlock = 1U << 16;
    static constinit std::atomic<std::uint64_t> next_block{0};
    if (last_run_ % kBlock == 0) last_run_ = next_block.fetch_add(kBlock, std::memory_order_relaxed);
    return ++last_run_;
  }

  /// Returns what the handler has to answer to instead of `reply`. Runs are added in rising order.
  std::shared_ptr<ReplySink> add(WaitingHandler handler, std::shared_ptr<ReplySink> reply) {
    const auto run = handler.run;
    auto watched = std::make_shared<WatchedReply>(std::move(handler), std::move(reply));
    const LockGuard guard(lock_);
    if (all_.size() == all_.capacity()) std::erase_if(all_, [](const Entry& one) { return !one.open(); });
    all_.push_back({run, watched});
    return watched;
  }
  /// Null: it has none, or has answered.
  CallerPtr caller_of(std::uint64_t run) {
    const LockGuard guard(lock_);
    const auto found = std::ranges::lower_bound(all_, run, {}, &Entry::run);
    const auto reply = found != all_.end() && found->run == run ? found->open() : nullptr;
    return reply ? reply->handler.caller : nullptr;
  }
  /// The oldest first.
  std::vector<WaitingHandler> list() {
    std::vector<WaitingHandler> waiting;
    const LockGuard guard(lock_);
    for (const auto& one : all_)
      if (const auto reply = one.open()) waiting.push_back(reply->handler);
    return waiting;
  }
  /// It checks only the newest: there may be thousands. Between two turns, under the lock of the worker's
  /// shard, which list() needs too.
  bool have_all_answered() PH_UNCHECKED_LOCKING {
    while (!all_.empty() && !all_.back().open()) all_.pop_back();
    return all_.empty();
  }

 private:
  class WatchedReply final : public ReplySink {
   public:
    WatchedReply(WaitingHandler of, std::shared_ptr<ReplySink> next)
        : handler(std::move(of)), next_(std::move(next)) {}
    void finish(Result<Bytes> answer) override {
      if (!has_answered.exchange(true)) std::exchange(next_, nullptr)->finish(std::move(answer));
    }
    const WaitingHandler handler;
    std::atomic<bool> has_answered{false};

   private:
    std::shared_ptr<ReplySink> next_;
  };
  struct Entry {
    std::uint64_t run = 0;
    std::weak_ptr<WatchedReply> reply{};

    std::shared_ptr<WatchedReply> open() const {
      auto alive = reply.lock();
      return alive && !alive->has_answered ? alive : nullptr;
    }
  };

  SpinLock lock_{};
  std::vector<Entry> all_ PH_GUARDED_BY(lock_){};
  std::uint64_t last_run_ = 0;
};

}  // namespace processhub::runtime
