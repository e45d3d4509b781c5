// Compares a stored state with the fields of its class. Any thread.
#pragma once

#include "core/api/state/shaped_values.hpp"

namespace processhub::state {

/// The value without the fields that ph_dropped names. Reports fields that look renamed to StateDoubts.
Bytes reviewed(std::string_view stored, ShapeOf shape);

}  // namespace processhub::state
