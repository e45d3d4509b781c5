// Where the workers' time goes: by message, by child, and in the slowest calls. Pure.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "tools/zmq-monitor/doctor/views.hpp"

namespace processhub::monitor {

inline constexpr std::size_t kDefaultRows = 20;

/// A row for each type and message of the cluster: "per_s", "errors_per_s", "busy" (seconds in the handler
/// each second), and the means "mailbox_ms", "handler_ms" and "store_ms". A mean is of the time between the
/// looks, or since the start if nothing was timed then. Sorted by `by`: cpu, messages or mailbox.
Json messages_view(const ClusterLook& before, const ClusterLook& now, double seconds,
                   const std::string& by = "cpu");

/// From the nodes' answers to `hot`. `what`: children or types. Rows have "cpu" (cores), "per_s", "mailbox"
/// and "state_bytes". Sorted by `by`: cpu, messages, mailbox or state.
Json hot_view(const std::vector<std::pair<std::string, Json>>& answers, const std::string& what,
              const std::string& by);

/// From the nodes' answers to `slow`, the slowest first. In choosing `most` rows, only the slowest message of
/// each child counts with its time in the mailbox, so that a backlog does not hide its cause.
Json slow_view(const std::vector<std::pair<std::string, Json>>& answers, std::size_t most);

Json first_rows(Json rows, std::size_t most);

}  // namespace processhub::monitor
