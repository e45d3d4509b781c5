// The name of a node whose configuration has none.
#pragma once

#include <string>

#include "processhub/config.hpp"
#include "processhub/export.hpp"

namespace processhub::config {

/// "10.0.0.1-7001", from the address that peers use. Empty: there is none, or its port differs at each start.
PROCESSHUB_API std::string name_of_address(const HubConfig& config);

}  // namespace processhub::config
