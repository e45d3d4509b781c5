// PublishGate: whether a node accepts publications from its program. The event loop sets it, and any thread
// asks it.
#pragma once

#include <atomic>
#include <cstdint>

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
  /// Because a peer was behind.
  std::uint64_t refused() const { return refused_.load(std::memory_order_relaxed); }

 private:
  std::atomic<State> state_{State::open};
  mutable std::atomic<std::uint64_t> refused_{0};
};

}  // namespace processhub::protocol
