// NodeClock: a client's estimate of a node's clock, so that the node can tell that a request has come too
// late. Each reading has been on its way, so the estimate is never ahead, and a deadline never later than the
// client's own.
#pragma once

#include <algorithm>
#include <optional>

#include "processhub/time.hpp"

namespace processhub::protocol {

class NodeClock {
 public:
  /// `theirs`: zero from a node that does not say it.
  void note(Time ours, Time theirs) {
    constexpr int kDrift = 5'000;  // at most one part in so many
    if (theirs == Time{}) return;
    lead_ = std::max(theirs - ours, lead_ ? *lead_ - (ours - noted_) / kDrift : Duration::min());
    noted_ = ours;
  }
  /// Zero: not known.
  Time convert(Time ours) const { return lead_ ? ours + *lead_ : Time{}; }

 private:
  std::optional<Duration> lead_{};
  Time noted_{};
};

}  // namespace processhub::protocol
