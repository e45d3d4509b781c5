// The executor of a child as files and tools name it. A hub accepts Executor::process, but stores and
// reports `hosted` instead.
#pragma once

#include <array>

#include "processhub/child.hpp"

namespace processhub {

inline constexpr std::array kExecutors{Executor::pooled, Executor::dedicated, Executor::process};

/// For a ChildSpec or EntityOptions from a program.
template <class Options>
void replace_process_executor(Options& options) {
  if (options.executor != Executor::process) return;
  options.executor = Executor::pooled;
  options.hosted = true;
}

inline Executor executor_choice(Executor executor, bool hosted) {
  return hosted ? Executor::process : executor;
}

inline void set_executor(ChildSpec& spec, Executor choice) {
  spec.executor = choice;
  spec.hosted = false;
  replace_process_executor(spec);
}

}  // namespace processhub
