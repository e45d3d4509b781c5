// OpenReply: the way back to a caller, as long as nobody has answered.
#pragma once

#include "processhub/worker_context.hpp"

namespace processhub::runtime {

class OpenReply : public ReplySink {
 public:
  virtual bool done() const = 0;
  /// The caller gets nothing from here: another activation of the worker answers.
  virtual void abandon() = 0;
  /// The handler has answered, and the answer waits for the store.
  virtual void on_held() {}
};

}  // namespace processhub::runtime
