// PublishGate: whether a node accepts publications from its program and its workers. The event loop sets it,
// and any thread asks it.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>

#include "core/api/copy_budget.hpp"
#include "processhub/result.hpp"

namespace processhub::protocol {

class PublishGate {
 public:
  enum class State : std::uint8_t {
    open,
    peer_is_behind,  ///< for reliable publications
    closed,          ///< the node has said farewell, so its peers would not learn of further ones
  };

  State state() const { return state_.load(std::memory_order_relaxed); }
  void set(State state) { state_.store(state, std::memory_order_relaxed); }

  Result<void> admit(bool reliable) const {
    const auto now = state();
    if (now == State::closed) return {ErrorCode::stopped, "the hub is leaving its cluster"};
    if (now == State::open || !reliable) return {};
    refused_.fetch_add(1, std::memory_order_relaxed);
    return {ErrorCode::overloaded,
            "another node receives publications too slowly: a quarter of topic_buffer_bytes waits for it"};
  }
  /// For a publication that durable subscriptions get; see CopyBudget::reserve().
  Result<void> admit(CopiesPtr& copies, const CopyBudget::Limit& limit) const {
    auto reserved = copies ? copy_budget_->reserve(copies, limit) : Result<void>();
    if (!reserved) refused_.fetch_add(1, std::memory_order_relaxed);
    return reserved;
  }
  CopyBudget& copy_budget() const { return *copy_budget_; }
  /// Because a peer or the store was behind.
  std::uint64_t refused() const { return refused_.load(std::memory_order_relaxed); }

  /// The command queue had no room for a publication that was accepted. True: it is the first of its kind
  /// since take_dropped(), so the event loop has to be notified.
  bool note_dropped(bool reliable) const { return dropped_.at(reliable ? 1 : 0).fetch_add(1) == 0; }
  std::uint64_t take_dropped(bool reliable) const { return dropped_.at(reliable ? 1 : 0).exchange(0); }

 private:
  std::atomic<State> state_{State::open};
  mutable std::atomic<std::uint64_t> refused_{0};
  mutable std::array<std::atomic<std::uint64_t>, 2> dropped_{};
  const std::shared_ptr<CopyBudget> copy_budget_ = std::make_shared<CopyBudget>();
};

}  // namespace processhub::protocol
