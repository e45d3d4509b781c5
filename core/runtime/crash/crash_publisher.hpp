// CrashPublisher: implemented by a Transport that lets the crash handler publish one frame over the
// connections that the node already has.
#pragma once

#include <string_view>

namespace processhub::runtime {

class CrashPublisher {
 public:
  virtual ~CrashPublisher() = default;
  /// Called once, on the faulting thread, after `process_is_dying` is set. It may block or fault. `frame`
  /// stays valid until the process ends. False: the frame is not sent.
  virtual bool publish_crash(std::string_view frame) = 0;
};

}  // namespace processhub::runtime
