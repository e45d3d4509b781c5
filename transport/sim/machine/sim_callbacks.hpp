// SimCallbacks: the callback pool of a simulated node or client. A task runs at once.
#pragma once

#include <functional>

#include "core/node/environment.hpp"

namespace processhub::sim {

class SimCallbacks final : public runtime::CallbackRunner {
 public:
  void post(std::function<void()> task) override { task(); }
};

}  // namespace processhub::sim
