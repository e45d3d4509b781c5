// Compares a stored state with the fields of its class. Any thread.
#pragma once

#include <optional>
#include <set>

#include "core/api/state/shaped_values.hpp"

namespace processhub::state {

/// The value without the fields that ph_dropped names. Reports fields that look renamed to StateDoubts.
Bytes reviewed(std::string_view stored, ShapeOf shape);

/// Adds the key `ph.bare_value` to a struct with names, if the class of its bare value could otherwise load
/// it. The key's value is a text, which that class refuses. reviewed() removes it.
Bytes with_mark(Bytes saved, ShapeOf shape);

/// Of a record in the store, where only a bare list or a struct of release 0.1 is an array. Throws if the
/// class would drop elements. Nothing: it needs no change.
std::optional<Bytes> fit_stored_list(std::string_view stored, ShapeOf shape);
/// The tables that `stored` has only in dropped fields. `loaded`: after fit_stored_list().
std::set<std::uint32_t> dropped_tables(std::string_view stored, std::string_view loaded, ShapeOf shape);

}  // namespace processhub::state
