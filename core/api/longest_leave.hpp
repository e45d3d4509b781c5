// How long a node that leaves may wait for its children to move.
#pragma once

#include <chrono>

#include "processhub/config.hpp"

namespace processhub {

/// No child moves until a silent member is back or down, which adds to drain_timeout.
inline std::chrono::milliseconds longest_leave(const HubConfig& config) {
  return config.drain_timeout + config.suspect_after + config.probe_timeout;
}

/// The end of drain_timeout, in which a node that leaves waits only for its children's states and backlogs.
inline std::chrono::microseconds time_for_moves(const HubConfig& config) {
  return std::chrono::microseconds(config.drain_timeout) / 2;
}

}  // namespace processhub
