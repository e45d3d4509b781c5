// What a sender is told whose message finds no room, by a node and by the simulator.
#pragma once

#include <algorithm>
#include <string>

#include "processhub/config.hpp"
#include "processhub/result.hpp"

namespace processhub::runtime {

inline Error mailbox_full(const HubConfig& config) {
  return {ErrorCode::overloaded, "the worker's mailbox is full (mailbox_limit is " +
                                     std::to_string(std::max(1U, config.mailbox_limit)) + ", mailbox_bytes " +
                                     std::to_string(config.mailbox_bytes) + ")"};
}

}  // namespace processhub::runtime
