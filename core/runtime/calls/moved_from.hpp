// What a Hub or Client does after it was moved from. A function that can return an error reports `stopped`,
// and the others throw. Any thread.
#pragma once

#include <memory>
#include <stdexcept>

#include "processhub/future.hpp"

namespace processhub::runtime {

/// Converts to the Result or Future that the function returns.
struct MovedFrom {
  static constexpr const char* kText = "this Hub or Client was moved from";

  template <class T>
  [[gnu::cold, gnu::noinline]] operator Result<T>() const {  // NOLINT(google-explicit-constructor)
    return {ErrorCode::stopped, kText};
  }
  template <class T>
  [[gnu::cold, gnu::noinline]] operator Future<T>() const {  // NOLINT(google-explicit-constructor)
    return Future<T>(Result<T>(ErrorCode::stopped, kText));
  }
  [[gnu::cold]] static void finish(processhub::detail::CallSink& call) {
    Result<std::string> error(ErrorCode::stopped, kText);
    call.finish(error, true);
  }
};

template <class Impl>
Impl& checked(const std::unique_ptr<Impl>& impl) {
  if (!impl) throw std::logic_error(MovedFrom::kText);
  return *impl;
}

}  // namespace processhub::runtime
