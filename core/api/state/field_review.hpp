// Compares a stored state with the fields of its class. Any thread.
#pragma once

#include <set>

#include "core/api/state/shaped_values.hpp"

namespace processhub::state {

/// The value without the fields that ph_dropped names. Throws if a field looks renamed.
Bytes reviewed(std::string_view stored, ShapeOf shape);

/// Adds the key `ph.bare_value` to a struct with names, if the class of its bare value could otherwise load
/// it. The key's value is a text, which that class refuses. reviewed() removes it.
Bytes with_mark(Bytes saved, ShapeOf shape);

/// The tables that `stored` has only in dropped fields.
std::set<std::uint32_t> dropped_tables(std::string_view stored, ShapeOf shape);

}  // namespace processhub::state
