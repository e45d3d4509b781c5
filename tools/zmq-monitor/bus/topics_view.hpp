// The patterns of all nodes, with their subscribers, rates and losses. Pure, as views.hpp.
#pragma once

#include <ostream>
#include <string>

#include "tools/zmq-monitor/doctor/views.hpp"

namespace processhub::monitor {

inline constexpr std::uint32_t kMostPatterns = 1'000;  ///< of each node

Question topics_question(const std::string& pattern, std::uint32_t most);

/// One row for each pattern, those that lose publications first, then the busiest:
/// {"pattern","nodes","workers",
/// "programs","clients","delivered","delivered_per_s","missed","missed_per_s","waiting_bytes"}. `answer`: the
/// index of topics_question() in both looks.
Json topics_view(const ClusterLook& before, const ClusterLook& now, double seconds, std::size_t answer);
void print_topics(std::ostream& out, const Json& rows);

/// The same incarnation's answer in the earlier look; null if there is none.
const Json& earlier_answer(const ClusterLook& before, const NodeLook& node, std::size_t answer);
/// A list in an answer; empty if a node of an earlier version has refused the question.
Json list_in(const Json& answer, const char* name);

}  // namespace processhub::monitor
