// Strategies and options under the names that ProcessHub for Elixir has for them.
#pragma once

#include "processhub/config.hpp"

namespace processhub {

/// The choice in this library's words. What it does not know stays as it is.
StrategyChoice in_own_words(StrategyChoice choice);

}  // namespace processhub
