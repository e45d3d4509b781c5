// EffectsLeft: what the loop has yet to carry out, in order. Who hands a message to a worker takes those
// behind it for the same worker along, so that they share one look-up, one lock and one turn.
#pragma once

#include <cstdint>
#include <span>

#include "core/protocol/effect.hpp"
#include "core/runtime/workers/loop_tenure.hpp"

namespace processhub::runtime {

class EffectsLeft {
 public:
  EffectsLeft() = default;
  explicit EffectsLeft(std::span<protocol::Effect> effects, LoopTenure* tenure = nullptr)
      : left_(effects), tenure_(tenure) {}

  /// Of the loop thread that carries them out; null on the direct path.
  LoopTenure* tenure() const { return tenure_; }

  bool empty() const { return left_.empty(); }
  protocol::Effect& take() {
    auto& first = left_.front();
    left_ = left_.subspan(1);
    return first;
  }
  /// The first one, if it is a message to that worker; else null.
  protocol::PostedMessage* next_to(std::uint64_t serial) const {
    auto* post = empty() ? nullptr : get_if<protocol::effect::Post>(&left_.front());
    return post != nullptr && post->serial == serial ? &post->message : nullptr;
  }

 private:
  std::span<protocol::Effect> left_{};
  LoopTenure* tenure_ = nullptr;
};

}  // namespace processhub::runtime
