// What hubctl points out about a request that is valid, but may not do what its user means.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "tools/hubctl/ask/large_requests.hpp"

namespace processhub::hubctl {

/// Of a send or a stop, before it is made. There are none if the node cannot be asked.
std::vector<std::string> warnings_about(Client& client, const Question& request,
                                        std::chrono::milliseconds patience);

}  // namespace processhub::hubctl
