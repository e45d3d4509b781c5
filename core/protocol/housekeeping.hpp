// Housekeeping: decides whether a turn of the loop asks every part of the core for work, or only moves calls
// and answers. Loop thread.
#pragma once

#include <chrono>

#include "processhub/time.hpp"

namespace processhub::protocol {

class Housekeeping {
 public:
  /// A part may wait for what the data path changes, such as room in a link. It waits at most this much
  /// longer.
  static constexpr Duration kLongestDelay = std::chrono::milliseconds(10);

  /// Something has happened outside the data path, or a part has more to do.
  void request() { requested_ = true; }
  /// The data path has handled a message.
  void defer() { owed_ = true; }

  /// Decides for this turn. `deadline()`: the earliest of all parts.
  template <class Deadline>
  bool begin_turn(Time now, Deadline deadline) {
    running_ = requested_ || now - last_ >= kLongestDelay || now >= deadline();
    if (!running_) return false;
    requested_ = owed_ = false;
    last_ = now;
    return true;
  }
  /// False: nothing but the data path has run since the last turn.
  bool is_active() const { return running_ || requested_; }
  Time next_deadline() const { return owed_ ? last_ + kLongestDelay : kNever; }

 private:
  bool requested_ = true;
  bool running_ = false;
  bool owed_ = false;
  Time last_{};
};

}  // namespace processhub::protocol
