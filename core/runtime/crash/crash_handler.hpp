// The handler of fatal signals and of exit() in a worker. It halts the process's other threads, names the
// child whose code was running, publishes that to the other nodes, has a separate program repeat it and write
// to the store, and only then lets the process die. So the other nodes know the child before they would take
// it over. See docs/internals/crashes.md.
#pragma once

#include "core/runtime/crash/crash_note.hpp"
#include "core/worker/running_code.hpp"

namespace processhub::runtime {

/// Any thread; only the first call in a program installs it.
void install_crash_handler();

/// Before the calling thread runs a worker's code: gives it a signal stack, and watches it for exit().
void prepare_thread_for_crashes();

}  // namespace processhub::runtime
