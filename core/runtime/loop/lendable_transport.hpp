// A transport whose sockets another thread may use while the loop sleeps. See ConnectionLender, which keeps
// the two threads apart.
#pragma once

#include <chrono>

#include "processhub/transport.hpp"

namespace processhub::runtime {

class LendableTransport : public Transport {
 public:
  // -- loop thread
  /// False: poll() has input to read.
  virtual bool is_idle() const = 0;
  /// Waits as poll() does, but touches no socket and reports nothing.
  virtual void sleep(std::chrono::microseconds timeout) = 0;

  // -- the borrower, who may also call send()
  /// Incoming frames no longer end sleep(). Returns the descriptor that signals them.
  virtual int take_input() = 0;
  virtual void return_input() = 0;
  /// Reports at most `budget` incoming frames. True: more may wait, and the loop must be woken.
  virtual bool read_input(TransportEvents& events, int budget) = 0;
};

}  // namespace processhub::runtime
