// EffectsLeft: what the loop has yet to carry out, in order. Who hands a message to a worker takes those
// behind it for the same worker along, so that they share one look-up, one lock and one turn.
#pragma once

#include <atomic>
#include <cstdint>
#include <span>

#include "core/protocol/effect.hpp"
#include "core/worker/ready_workers.hpp"

namespace processhub::runtime {

/// One thread's right to run a hub's loop. While that thread is in an inline handler it touches
/// nothing of the loop, so another thread may revoke the right and continue the loop (see LoopThread).
class LoopTenure {
 public:
  /// Thrown on a thread that has lost the loop, to leave the loop's functions without running them further.
  struct Revoked {};
  /// Identifies one call of an inline handler; kNone: the thread is in none.
  using Call = std::uint64_t;
  static constexpr Call kNone = 0;

  // The thread itself.
  void enter_handler() { call_.store(++last_, std::memory_order_release); }
  /// False: the loop is another thread's now.
  bool leave_handler() { return call_.exchange(kNone, std::memory_order_acq_rel) != kRevoked; }
  /// Runs `use` on the loop's state, also from within a handler. False, and not run: the loop is another
  /// thread's.
  template <class Use>
  bool with_loop(Use use) {
    const auto call = call_.exchange(kNone, std::memory_order_acq_rel);
    if (call != kRevoked) use();
    call_.store(call, std::memory_order_release);
    return call != kRevoked;
  }

  // Any thread.
  Call call() const { return call_.load(std::memory_order_relaxed); }
  /// False: the thread is not in this call any more.
  bool revoke(Call call) { return call_.compare_exchange_strong(call, kRevoked, std::memory_order_acq_rel); }

  /// Of the calling thread; null if it runs no loop.
  static inline constinit thread_local LoopTenure* current = nullptr;
  /// After revoke(): the effects that contain the handler's message.
  protocol::Effects effects_in_use{};

 private:
  static constexpr Call kRevoked = ~Call{0};
  std::atomic<Call> call_{kNone};
  Call last_ = kNone;
};

class EffectsLeft {
 public:
  EffectsLeft() = default;
  explicit EffectsLeft(std::span<protocol::Effect> effects, LoopTenure* tenure = nullptr,
                       ReadyWorkers* ready = nullptr)
      : left_(effects), tenure_(tenure), ready_(ready) {}

  /// Of the loop thread that carries them out; null on the direct path.
  LoopTenure* tenure() const { return tenure_; }
  /// Null: a worker is scheduled as soon as it has mail.
  ReadyWorkers* ready() const { return ready_; }

  bool empty() const { return left_.empty(); }
  /// The first one, if it is a message; else null. It stays valid until another message is asked for.
  protocol::effect::Post* next_post() const {
    if (auto* batch = first_as<protocol::effect::PostMessages>()) return &batch->front();
    return first_as<protocol::effect::Post>();
  }
  /// The same, if it is for that worker.
  protocol::PostedMessage* next_to(std::uint64_t serial) const {
    if (auto* batch = first_as<protocol::effect::PostMessages>())
      return batch->serial() == serial ? &batch->front().message : nullptr;
    auto* post = first_as<protocol::effect::Post>();
    return post != nullptr && post->serial == serial ? &post->message : nullptr;
  }
  /// Passes the message that one of those two has returned.
  void pop_post() {
    auto* batch = first_as<protocol::effect::PostMessages>();
    if (batch != nullptr) batch->pop();
    if (batch == nullptr || batch->empty()) take();
  }
  /// For an effect that is no message.
  protocol::Effect& take() {
    auto& first = left_.front();
    left_ = left_.subspan(1);
    return first;
  }
  /// For the thread that takes over the loop. A handler on the old one may still read its message.
  protocol::Effects take_all() {
    protocol::Effects rest;
    if (const auto* batch = first_as<protocol::effect::PostMessages>()) {
      rest.emplace_back(batch->rest());
      take();
    }
    while (!empty()) rest.push_back(std::move(take()));
    return rest;
  }

 private:
  template <class E>
  E* first_as() const {
    return empty() ? nullptr : get_if<E>(&left_.front());
  }

  std::span<protocol::Effect> left_{};
  LoopTenure* tenure_ = nullptr;
  ReadyWorkers* ready_ = nullptr;
};

}  // namespace processhub::runtime
