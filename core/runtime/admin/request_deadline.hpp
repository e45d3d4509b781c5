// RequestDeadline: while it lives, the changes that this thread asks of its hub are on behalf of a client,
// and are not begun after that client has stopped waiting.
#pragma once

#include <utility>

#include "processhub/time.hpp"

namespace processhub::runtime {

class RequestDeadline {
 public:
  explicit RequestDeadline(Time deadline) : outer_(std::exchange(current_, deadline)) {}
  RequestDeadline(const RequestDeadline&) = delete;
  RequestDeadline& operator=(const RequestDeadline&) = delete;
  ~RequestDeadline() { current_ = outer_; }
  static Time current() { return current_; }

 private:
  static inline constinit thread_local Time current_ = kNever;
  const Time outer_;
};

}  // namespace processhub::runtime
