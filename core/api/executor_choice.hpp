// The executor of a child as files and tools name it. The public enumeration cannot grow, because released
// programs may switch over it, so a ChildSpec has `hosted` beside it.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "processhub/child.hpp"

namespace processhub {

enum class ExecutorChoice : std::uint8_t { pooled, dedicated, process };
inline constexpr std::array kExecutorChoices{ExecutorChoice::pooled, ExecutorChoice::dedicated,
                                             ExecutorChoice::process};

inline ExecutorChoice executor_choice(Executor executor, bool hosted) {
  if (hosted) return ExecutorChoice::process;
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
