// How long a node that leaves may wait for its children to move.
#pragma once

#include <chrono>

#include "processhub/config.hpp"

namespace processhub {

/// No child moves until a silent member is back or down, which adds to drain_timeout.
inline std::chrono::milliseconds longest_leave(const HubConfig& config) {
  return config.drain_timeout + config.suspect_after + config.probe_timeout;
}

}  // namespace processhub
