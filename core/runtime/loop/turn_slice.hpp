// TurnSlice: how many children each part of the core looks at in one turn, so that turns stay short. Loop
// thread only.
#pragma once

#include <algorithm>
#include <cstddef>

#include "core/base/clock.hpp"
#include "core/protocol/hub/hub_core.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

class TurnSlice {
 public:
  std::size_t size() const { return size_; }
  void begin_turn(Time now) { began_ = now; }
  /// The same work takes longer when others use the processor, too.
  void end_turn() {
    const auto took = boot_now() - began_;
    if (took > kLongTurn) size_ = std::max(size_ / 2, kSmallest);
    if (took < kShortTurn) size_ = std::min(size_ * 2, protocol::kSlice);
  }

 private:
  static constexpr Duration kShortTurn = std::chrono::milliseconds(2);
  static constexpr Duration kLongTurn = std::chrono::milliseconds(4);
  static constexpr std::size_t kSmallest = 125;

  std::size_t size_ = protocol::kSlice;
  Time began_{};
};

}  // namespace processhub::runtime
