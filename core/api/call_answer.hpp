// Where the answer to a call goes: a future, a worker's continuation, or a function.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "processhub/future.hpp"
#include "processhub/payload.hpp"

namespace processhub {

using CallAnswer = std::shared_ptr<detail::CallSink>;

/// Passes the answer to a function, which must not run users' callbacks.
class CallTo final : public detail::CallSink {
 public:
  explicit CallTo(std::function<void(Result<Bytes>)> done) : done_(std::move(done)) {}
  bool finish(Result<Bytes>& answer, bool /*may_run_callbacks*/) override {
    done_(std::move(answer));
    return true;
  }

 private:
  std::function<void(Result<Bytes>)> done_;
};

}  // namespace processhub
