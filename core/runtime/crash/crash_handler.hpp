// The handler of fatal signals and of exit() in a worker. It halts the process's other threads, names the
// child whose code was running, has a separate program notify the other nodes and the store, and only then
// lets the process die. So the other nodes know the child before they would take it over. See
// docs/internals/crashes.md.
#pragma once

#include "core/runtime/crash/crash_note.hpp"
#include "core/worker/running_code.hpp"

namespace processhub::runtime {

// The report of a crash, made by the faulting thread: a note on standard error, and the start of the
// reporter. It is async-signal-safe and takes at most a second, whatever state the process is in.

/// `note` has its cause. `blamed` without a site: nobody is, and only the note is written.
void report_crash(CrashNote& note, const RunningCode& blamed, const void* handler_return);

/// For the handler of fatal signals. Does not return if the calling thread is in a step of report_crash():
/// that step has faulted or timed out, and the report continues with the next one.
void leave_failed_report_step();

/// Any thread; only the first call in a program installs it.
void install_crash_handler();

/// Before the calling thread runs a worker's code: gives it a signal stack, and watches it for exit().
void prepare_thread_for_crashes();

}  // namespace processhub::runtime
