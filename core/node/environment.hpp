// What the code of core/node needs from its surroundings, besides a Transport and a WorkerExecutor. A hub
// implements it with threads (core/runtime), and the simulator in virtual time (transport/sim/node).
#pragma once

#include <functional>

#include "processhub/time.hpp"

namespace processhub::runtime {

/// Any thread.
class NodeClock {
 public:
  virtual ~NodeClock() = default;
  virtual Time now() const = 0;
};

/// Runs users' callbacks and other work that must not delay the loop. Any thread.
class CallbackRunner {
 public:
  virtual ~CallbackRunner() = default;
  virtual void post(std::function<void()> task) = 0;
};

}  // namespace processhub::runtime
