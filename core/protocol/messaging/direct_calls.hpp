// DirectCalls: opens and ends the calls that a thread of this process puts into a mailbox itself. The loop
// learns of one only if its worker leaves it behind, its deadline is near, or it has to be retried. Any
// thread.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <string_view>

#include "core/base/mutex.hpp"
#include "core/protocol/messaging/call_numbers.hpp"
#include "core/protocol/messaging/call_table.hpp"
#include "core/protocol/meters.hpp"

namespace processhub::protocol {

class DirectCalls {
 public:
  DirectCalls(CallTable& table, NodeId self) : table_(table), self_(self) {}

  struct Call {
    std::string_view id{};
    bool durable = false;
    Time now{};
    Duration timeout{};
    std::uint32_t stripe = 0;  ///< of the calling thread
  };
  /// Makes a call of `message`, which then goes into the mailbox.
  void open(const Call& call, PostedMessage& message, CallAnswer&& answer);
  /// The mailbox did not take it. Null: the loop has adopted it, and will end it.
  CallAnswer take_back(const ReplyRef& call) {
    return end(CallToken(call.token), [](const OpenCall&) {});
  }

  /// Ends the call and returns who waits for this answer. Null: the answer has to go to the loop.
  template <class Clock>
  CallAnswer answered(const ReplyRef& to, const Result<Bytes>& answer, Clock now) {
    const CallToken token(to.token);
    if (to.origin != self_ || !token.is_direct()) return nullptr;
    if (token.kind() == CallToken::Kind::direct && answer)
      return end(token, [&](const OpenCall& call) {
        auto& successes = successes_[token.shard()].count;
        if ((successes.fetch_add(1, std::memory_order_relaxed) + 1) % kTimedOneIn == 0)
          note_sample(now() - call.since);
      });
    if (token.kind() != CallToken::Kind::direct && !answer && !answer.error().answered)
      return nullptr;  // the loop may retry it
    return end(token, [&](const OpenCall& call) { count(now() - call.since, answer); });
  }

  /// Adds the calls that the loop has not seen.
  void add_to(Meters& meters) const;

  // -- loop thread
  /// Call numbers count from this time. Before any worker runs.
  void start(Time began) { began_ = began; }
  /// The loop has adopted a call to a durable child.
  void on_adopted();
  void settle(const CallNumber& number);

 private:
  /// Of the successful calls to workers that are not durable, for which the clock and the lock cost too much.
  static constexpr std::uint64_t kTimedOneIn = 32;
  struct alignas(64) Successes {
    std::atomic<std::uint64_t> count{0};
  };

  template <class Look>
  CallAnswer end(CallToken token, Look look) {
    CallAnswer answer;
    table_.erase_shared(token, [&](OpenCall& call) {
      look(call);
      if (call.again) end_durable(*call.again->request.number);
      answer = std::move(call.answer);
    });
    return answer;
  }
  void number(const Call& call, PostedMessage& message);
  void count(Duration took, const Result<Bytes>& answer);
  void note_sample(Duration took);
  void end_durable(const CallNumber& number);

  CallTable& table_;
  const NodeId self_;
  Time began_{};
  std::array<Successes, 1U << CallToken::kShardBits> successes_{};

  // Of calls to durable children, and of errors and samples.
  mutable Mutex mutex_{};
  CallNumbers numbers_ PH_GUARDED_BY(mutex_){1};  ///< a series beside that of the loop
  std::uint64_t open_ PH_GUARDED_BY(mutex_) = 0;  ///< and not adopted
  Histogram time_ PH_GUARDED_BY(mutex_){};
  CountByCode ended_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::protocol
