// The report of a crash, made by the faulting thread: a note on standard error, and the start of the
// reporter. It is async-signal-safe and takes at most a second, whatever state the process is in.
#pragma once

#include "core/runtime/crash/crash_note.hpp"
#include "core/runtime/crash/running_code.hpp"

namespace processhub::runtime {

/// `note` has its cause. `blamed` without a site: nobody is, and only the note is written.
void report_crash(CrashNote& note, const RunningCode& blamed, const void* handler_return);

/// For the handler of fatal signals. Does not return if the calling thread is in a step of report_crash():
/// that step has faulted or timed out, and the report continues with the next one.
void leave_failed_report_step();

}  // namespace processhub::runtime
