// A text that is repeated in an error, as far as it is of use there.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/base/text/utf8.hpp"

namespace processhub {

/// What a program prints of an error at most, whatever that repeats.
inline constexpr std::size_t kLongestError = 16U << 10;

inline std::string shortened(std::string_view text, std::size_t most = 200) {
  if (text.size() <= most) return std::string(text);
  auto end = most;
  while (end > most - 4 && utf8_length(text.substr(end)) == 0) --end;  // never within a character
  return std::string(text.substr(0, end)) + "… (" + std::to_string(text.size()) + " bytes)";
}

}  // namespace processhub
