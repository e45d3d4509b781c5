// NodeSilence: for how long a client has not heard one of its nodes. The connection to a frozen node stands,
// for its kernel answers. Counted in looks, not by the clock: a client that was frozen itself blames nobody.
#pragma once

#include <chrono>
#include <cstdint>
#include <utility>

#include "processhub/time.hpp"

namespace processhub::protocol {

class NodeSilence {
 public:
  static constexpr Duration kLookEvery = std::chrono::seconds(1);

  void heard() {
    heard_ = true;
    quiet_ = unconfirmed_ = 0;
  }
  /// `owes`: it has not confirmed all that was sent to it.
  void look(bool owes) {
    if (std::exchange(heard_, false)) return;
    ++quiet_;
    if (owes) ++unconfirmed_;
  }
  /// Since the last look.
  bool speaks() const { return heard_; }
  bool silent() const { return unconfirmed_ >= kSilent; }
  /// Whether it is time to ask it something. `awaited`: it matters now whether it is there.
  bool is_due(bool awaited) const { return quiet_ >= (awaited ? 1 : kKeepAlive); }

 private:
  static constexpr std::uint32_t kSilent = 3;
  static constexpr std::uint32_t kKeepAlive = 30;  // a node forgets a client that is quiet for two minutes
  bool heard_ = false;
  std::uint32_t quiet_ = 0;
  std::uint32_t unconfirmed_ = 0;
};

}  // namespace processhub::protocol
