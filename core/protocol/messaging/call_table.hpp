// CallTable: every call that is open at this node. A token names its slot, so no lookup hashes or searches.
//
// The loop owns the calls that it routes. A direct call is shared: any thread opens it, and the thread that
// answers ends it without a lock. If it needs more than that, the loop adopts it and owns it from then on.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/api/call_answer.hpp"
#include "core/base/spin.hpp"
#include "core/protocol/messaging/call_limits.hpp"
#include "core/protocol/messaging/call_token.hpp"

namespace processhub::protocol {

struct OpenCall {
  /// Of a call that may be sent more than once.
  struct Again {
    CallRequest request{};
    CallRetry retry{};
    bool surely = false;  ///< false: only if the child turns out to be durable
    CallDeaths deaths{};
  };

  CallAnswer answer{};  ///< null for a client's call
  std::string id{};
  Time since{};
  Time deadline{};
  std::unique_ptr<Again> again{};  ///< null: there is only one attempt

  // Only while the loop owns it.
  CallDeadlines::Place due{};
  NodeId at{};                     ///< where the request is; no node: here
  std::uint64_t client = 0;        ///< whose call it is
  std::uint64_t client_token = 0;  ///< what the client calls it
};

class CallTable {
 public:
  // -- loop thread. A reference to a call is valid until the call is erased.
  struct Added {
    CallToken token;
    OpenCall& call;  ///< it has neither `answer` nor `again`; the other fields are those of an earlier call
  };
  Added add(CallToken::Kind kind) {
    auto& shard = shards_.front();
    const auto [token, slot] = shard.take_free_slot(kind, 0);
    slot.state.store(token.value(), std::memory_order_relaxed);
    ++added_;
    return {token, slot.call};
  }
  /// Null: the loop owns no such call.
  OpenCall* find(CallToken token) {
    auto* slot = slot_of(token);
    return slot != nullptr && slot->state.load(std::memory_order_relaxed) == token.value() ? &slot->call
                                                                                           : nullptr;
  }
  /// Null: it is not a shared call, or has ended.
  OpenCall* adopt(CallToken token) {
    auto* slot = claim(token, token.value());
    return slot != nullptr ? &slot->call : nullptr;
  }
  /// The loop must own it.
  void erase(CallToken token) {
    release(*slot_of(token));
    if (token.shard() == 0 && --added_ == 0) shards_.front().rewind();
  }
  /// The shared calls with a deadline up to `until`, all of which the caller must try to adopt.
  std::vector<CallToken> take_shared_until(Time until);

  // -- any thread
  /// Calls fill(token, call), which must set the deadline. Threads with different `stripe` rarely share a
  /// lock.
  template <class Fill>
  CallToken add_shared(CallToken::Kind kind, std::uint32_t stripe, Fill fill) {
    const std::uint32_t number = 1 + stripe % (kShards - 1);
    auto& shard = shards_[number];
    const LockGuard lock(shard.lock);
    const auto [token, slot] = shard.take_free_slot(kind, number);
    fill(token, slot.call);
    slot.state.store(token.value() | kShared, std::memory_order_release);
    lower_earliest(slot.call.deadline);
    return token;
  }
  /// Calls take(call) and erases the call, unless it has ended or the loop has adopted it.
  template <class Take>
  void erase_shared(CallToken token, Take take) {
    if (auto* slot = claim(token, kEnding)) {
      take(slot->call);
      release(*slot);
    }
  }
  /// Not later than the first deadline of a shared call.
  Time earliest_shared() const { return earliest_.load(); }

  /// Slots, used or not. Only while no other thread adds a call.
  std::size_t capacity() const;

 private:
  static constexpr std::uint32_t kShards = 1U << CallToken::kShardBits;  ///< the first one is the loop's
  // The state of a slot is one of these, the token of a call of the loop, or kShared and the token.
  static constexpr Token kFree = 0;
  static constexpr Token kEnding = 1;
  static constexpr Token kShared = Token{1} << 63U;

  struct alignas(128) Slot {
    std::atomic<Token> state{kFree};
    OpenCall call{};
  };

  /// Slots in chunks that double in size, so that a slot never moves. A cursor goes round and takes the next
  /// free one, so the thread that ends a call maintains no free list.
  class alignas(128) Shard {
   public:
    struct Taken {
      CallToken token;
      Slot& slot;
    };
    Taken take_free_slot(CallToken::Kind kind, std::uint32_t number) {
      if (cursor_ == size() || at(cursor_).state.load(std::memory_order_acquire) != kFree) find_free_slot();
      const auto index = cursor_++;
      return {CallToken(kind, number, generation_++, index), at(index)};
    }
    std::uint32_t size() const { return size_.load(std::memory_order_acquire); }
    Slot& at(std::uint32_t index) {
      const auto chunk = std::bit_width(index / kFirstChunk);
      return chunks_[chunk][index - (chunk == 0 ? 0 : kFirstChunk << (chunk - 1))];
    }
    /// Only for an empty shard that no other thread uses. It returns the memory of a burst.
    void rewind();

    SpinLock lock{};  ///< for taking slots and for scanning them

   private:
    static constexpr std::uint32_t kFirstChunk = 16;
    void find_free_slot();

    std::uint32_t cursor_ = 0;
    std::uint32_t skipped_ = 0;  ///< used slots that the cursor has passed in this round
    std::uint32_t generation_ = 0;
    // Whoever answers a call reads these, so they do not share a cache line with what callers write.
    alignas(64) std::atomic<std::uint32_t> size_{0};
    std::array<std::vector<Slot>, CallToken::kIndexBits - 3> chunks_{};
  };

  Slot* slot_of(CallToken token) {
    auto& shard = shards_[token.shard()];
    const bool exists = token.value() > kEnding && token.value() < kShared && token.index() < shard.size();
    return exists ? &shard.at(token.index()) : nullptr;
  }
  /// Exactly one thread gets a shared call.
  Slot* claim(CallToken token, Token next_state) {
    auto* slot = token.shard() != 0 ? slot_of(token) : nullptr;
    auto shared = token.value() | kShared;
    const bool won = slot != nullptr && slot->state.compare_exchange_strong(shared, next_state);
    return won ? slot : nullptr;
  }
  static void release(Slot& slot) {
    slot.call.answer = nullptr;
    slot.call.again = nullptr;
    slot.state.store(kFree, std::memory_order_release);
  }
  void lower_earliest(Time deadline) {
    auto seen = earliest_.load();
    while (deadline < seen && !earliest_.compare_exchange_weak(seen, deadline)) {
    }
  }

  std::array<Shard, kShards> shards_{};
  std::atomic<Time> earliest_{kNever};
  alignas(64) std::size_t added_ = 0;  ///< calls in the loop's shard
};

}  // namespace processhub::protocol
