// Threads do not come along when a program forks. What needs them remembers here in which process it was
// made, and answers at once in any other: its locks may be held there, for ever, by threads that are not.
#pragma once

#include <atomic>

#include "processhub/result.hpp"

namespace processhub::runtime {

class HomeProcess {
 public:
  HomeProcess();
  /// True in a process that was forked from the one in which this object was made.
  bool left() const { return made_after_ != forks_.load(std::memory_order_relaxed); }
  /// What every request is answered there.
  static Error error();

 private:
  static std::atomic<unsigned> forks_;  ///< on the way to this process, from the first object on

  unsigned made_after_;
};

}  // namespace processhub::runtime
