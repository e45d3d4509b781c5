// How two well-formed topic patterns relate. A topic counts as a pattern that matches only itself. Pure.
#pragma once

#include <string_view>

namespace processhub {

/// Whether `allowed` matches every topic that `wanted` matches.
bool covers_pattern(std::string_view allowed, std::string_view wanted);
/// Whether some topic matches both.
bool patterns_overlap(std::string_view one, std::string_view other);

}  // namespace processhub
