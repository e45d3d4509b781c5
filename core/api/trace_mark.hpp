// A mark in a trace, which identifies one call and the calls that its handler makes. Trace::next() gives each
// hop a new span, but keeps the first half of a marked one.
#pragma once

#include <string>

#include "processhub/trace.hpp"

namespace processhub {

/// The state of this thread's generator of ids and marks; 0: it takes a seed from the system. The simulator
/// sets it, so that one seed gives one history. Exported, because the test kit has a second copy of this
/// folder.
PROCESSHUB_API inline constinit thread_local std::uint64_t trace_generator = 0;

/// A trace that the library needs for itself. It is not sampled.
Trace internal_trace();
/// The same request with a new mark, or an internal trace if `trace` is none.
Trace with_new_mark(const Trace& trace);
Trace without_mark(Trace trace);
/// Empty if it has none.
std::string mark_of(const Trace& trace);

}  // namespace processhub
