// The worker types that a test program runs when a hub starts it as a host.
#pragma once

#include "processhub/worker.hpp"

namespace processhub::test {

/// Test files add theirs during static initialization.
inline WorkerTypes& hosted_types() {
  static WorkerTypes types;
  return types;
}

}  // namespace processhub::test
