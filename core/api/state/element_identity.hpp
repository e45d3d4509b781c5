// Which element of a list is which after a change, so that a field that the class does not know stays with
// its own element. A position alone is no evidence. Pure functions.
#pragma once

#include <span>
#include <vector>

#include "core/api/state/shaped_values.hpp"

namespace processhub::state {

inline constexpr std::uint32_t kNewElement = UINT32_MAX;

/// For each element of `now`, its index in `before`, or kNewElement. `stored` is `before` with its unknown
/// fields.
std::vector<std::uint32_t> origins(std::span<const Object> stored, std::span<const Object> before,
                                   std::span<const Object> now, ShapeOf element);

/// A field or a map's entry now holds another alternative, or a struct with another `id`.
bool is_replaced(const Object& before, const Object& now, const Shape& shape);

}  // namespace processhub::state
