// What the page shows of a cluster, made of two looks a while apart. Pure, as views.hpp.
#pragma once

#include "tools/zmq-monitor/doctor/doctor.hpp"

namespace processhub::monitor {

/// {"time_us","hub","nodes":[row],"links":[{"from","to","state","queued"}],"moves":[{"id","from","to",
/// "phase"}],"findings":[finding]}. A row is that of top_view, with "up_ms", "call_p50_ms",
/// "call_p99_ms" (null without calls), "calls_per_s", "frozen", "drained", "partitioned", "joined" added.
/// Rates are null for a node that the look before did not show.
Json live_view(const Examination& of);

}  // namespace processhub::monitor
