// The limits of a child's metadata, for a spec and for an update.
#pragma once

#include "processhub/child.hpp"

namespace processhub {

Result<void> check_metadata(const Metadata& metadata);

}  // namespace processhub
