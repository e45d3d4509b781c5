// Rights as the file of a key lists them.
#pragma once

#include <string>

#include "core/api/rights.hpp"
#include "processhub/result.hpp"

namespace processhub::config {

/// "call, operate", and "shop-, cart-*". Both may be empty.
Result<Rights> read_rights(const std::string& rights, const std::string& ids);

}  // namespace processhub::config
