// The handler of fatal signals and of exit() in a worker. It halts the process's other threads, names the
// child whose code was running, has a separate program notify the other nodes and the store, and only then
// lets the process die. So the other nodes know the child before they would take it over. See
// docs/internals/crashes.md.
#pragma once

namespace processhub::runtime {

/// Any thread; only the first call in a program installs it.
void install_crash_handler();

namespace crash_detail {
inline constinit thread_local bool thread_is_prepared = false;
void prepare_thread();
}  // namespace crash_detail

/// Before the calling thread runs a worker's code: gives it a signal stack, and watches it for exit().
inline void prepare_thread_for_crashes() {
  if (!crash_detail::thread_is_prepared) [[unlikely]]
    crash_detail::prepare_thread();
}

}  // namespace processhub::runtime
