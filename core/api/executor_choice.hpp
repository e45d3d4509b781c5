// The executor of a child as files and tools name it. Released programs may switch over the public
// enumeration, so a hub accepts Executor::process but reports `hosted` instead.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "processhub/child.hpp"

namespace processhub {

enum class ExecutorChoice : std::uint8_t { pooled, dedicated, process };
inline constexpr std::array kExecutorChoices{ExecutorChoice::pooled, ExecutorChoice::dedicated,
                                             ExecutorChoice::process};

/// Executor::process, which not every compiler declares.
inline constexpr Executor kProcessExecutor{2};

/// For a ChildSpec or EntityOptions from a program.
template <class Options>
void replace_process_executor(Options& options) {
  if (options.executor != kProcessExecutor) return;
  options.executor = Executor::pooled;
  options.hosted = true;
}

inline ExecutorChoice executor_choice(Executor executor, bool hosted) {
  if (hosted || executor == kProcessExecutor) return ExecutorChoice::process;
  return executor == Executor::dedicated ? ExecutorChoice::dedicated : ExecutorChoice::pooled;
}

inline void set_executor(ChildSpec& spec, ExecutorChoice choice) {
  spec.executor = choice == ExecutorChoice::dedicated ? Executor::dedicated : Executor::pooled;
  spec.hosted = choice == ExecutorChoice::process;
}

inline std::string_view to_string(ExecutorChoice choice) {
  return choice == ExecutorChoice::process     ? "process"
         : choice == ExecutorChoice::dedicated ? "dedicated"
                                               : "pooled";
}

}  // namespace processhub
