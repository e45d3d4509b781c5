// Who talks to whom: the edges between worker types and topics, with their rates. Pure, as views.hpp.
#pragma once

#include <ostream>

#include "tools/zmq-monitor/doctor/views.hpp"

namespace processhub::monitor {

/// The busiest first: {"from","from_kind","to","to_kind","per_s"}. A kind is "type", "topic", "tag", or
/// "outside" for what no worker has sent to that type. `answer`: the index of the question `flows` in both
/// looks.
Json flows_view(const ClusterLook& before, const ClusterLook& now, double seconds, std::size_t answer);
void print_flows(std::ostream& out, const Json& edges);

}  // namespace processhub::monitor
